// The editor: a text area with transparent letters over a coloured copy of its text. Typing, undo and screen readers are
// the browser's own.
import { parse } from "sugar-high/core";
import * as typescript from "sugar-high/lang/typescript";
import { element } from "./dom.ts";

const INDENT = "  ";

export class Editor {
  readonly #input = element("textarea", {
    "aria-label": "Code",
    "aria-describedby": "lab-keys",
    wrap: "off",
    spellcheck: "false",
    autocapitalize: "off",
    autocomplete: "off",
    input: () => this.#changed(),
    keydown: (event) => this.#key(event as KeyboardEvent),
    blur: () => (this.#tabLeaves = false),
  });
  readonly #lines = element("pre", { "aria-hidden": "true" });
  readonly element = element(
    "div",
    { class: "editor" },
    element("div", { class: "sheet" }, this.#lines, this.#input),
    element(
      "p",
      { id: "lab-keys", class: "vh" },
      "Control and Enter runs the program. Escape, then Tab, leaves the editor.",
    ),
  );
  #marked: number[] = [];
  #tabLeaves = false;

  constructor(private readonly on: { change(text: string): void; run(): void }) {}

  /** Shows another program. */
  open(text: string): void {
    this.#input.value = text;
    this.element.scrollTo(0, 0);
    this.#paint();
  }

  /** Replaces the text so that the person can undo it. */
  replace(text: string): void {
    this.#input.focus();
    this.#input.select();
    this.#insert(text);
  }

  /** Marks lines, counted from 1. */
  mark(lines: number[]): void {
    this.#marked = lines;
    [...this.#lines.children].forEach((line, index) => line.classList.toggle("marked", lines.includes(index + 1)));
  }

  reveal(line: number): void {
    const shown = this.#lines.children[line - 1];
    shown?.scrollIntoView({ block: "center", inline: "start" });
    if (!matchMedia("(prefers-reduced-motion: reduce)").matches) shown?.animate({ opacity: [0.2, 1] }, 600);
  }

  #changed(): void {
    this.#paint();
    this.on.change(this.#input.value);
  }

  #paint(): void {
    const text = this.#input.value;
    const parsed = parse(text, typescript).lines;
    const lines = text.split("\n").map((plain, index) => {
      const tokens = parsed[index]?.tokens.filter((token) => token.type !== "break") ?? [];
      // The letters must lie exactly under those of the text area, whatever the highlighter makes of a broken line.
      const fits = tokens.map((token) => token.value).join("") === plain;
      const spans = fits ? tokens.map((token) => element("span", { class: `t-${token.type}` }, token.value)) : [plain];
      return element("div", {}, ...spans);
    });
    this.#lines.replaceChildren(...lines);
    this.mark(this.#marked);
  }

  #key(event: KeyboardEvent): void {
    const { value, selectionStart, selectionEnd } = this.#input;
    if (event.isComposing) return;
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      this.on.run();
    } else if (event.key === "Enter") {
      const line = value.slice(0, selectionStart).split("\n").at(-1) ?? "";
      this.#insert(`\n${/^\s*/.exec(line)?.[0] ?? ""}${/[{([]$/.test(line) ? INDENT : ""}`);
    } else if (event.key === "Tab" && !event.shiftKey && !this.#tabLeaves && selectionStart === selectionEnd) {
      this.#insert(INDENT);
    } else {
      this.#tabLeaves = event.key === "Escape";
      return;
    }
    event.preventDefault();
  }

  #insert(text: string): void {
    // It is deprecated, and still the only way to insert text that the browser can undo.
    if (document.execCommand("insertText", false, text)) return;
    this.#input.setRangeText(text, this.#input.selectionStart, this.#input.selectionEnd, "end");
    this.#changed();
  }
}

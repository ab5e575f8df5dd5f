// A program's console: the output of all its instances, up to the time shown on the stage.
import { element } from "./dom.ts";
import type { ConsoleEntry, Instance } from "./page.ts";

/** Reformats a KafkaJS log line, which is a JSON object, so that the level and message come first. */
function readable(text: string): string {
  if (!text.startsWith('{"level":')) return text;
  try {
    const { level, message, logger, timestamp: _timestamp, stack, ...details } = JSON.parse(text);
    if (logger !== "kafkajs") return text;
    const pairs = Object.entries(details).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    // If the program's own handler threw, the stack starts with the error message.
    const cause = /^\w*Error: /.test(stack) ? [`(${stack.replaceAll(/\s+/g, " ")})`] : [];
    return [level, message, ...cause, ...pairs].join(" ");
  } catch {
    return text;
  }
}

function row(entry: ConsoleEntry, who: string): HTMLElement {
  const text = readable(entry.text);
  const tone = text.startsWith("WARN [") || text.startsWith("WARN Kafka") ? "warning" : entry.stream;
  const isLog = text !== entry.text;
  const line = element(
    "div",
    { class: `console-line is-${tone}` },
    element("time", {}, (entry.at / 1e6).toFixed(3)),
    ...(who ? [element("b", {}, who)] : []),
    element("span", {}, text),
  );
  if (!isLog) return line;
  // Fold KafkaJS's long lines, so they don't push the program's own output out of view.
  line.classList.add("is-log", "folded");
  line.title = text;
  line.addEventListener("click", () => line.classList.toggle("folded"));
  return line;
}

export class Console {
  readonly #list = element("div", {
    class: "lines",
    role: "log",
    "aria-live": "off",
    "aria-label": "Console",
    tabindex: "0",
  });
  readonly element = element(
    "section",
    { class: "console" },
    element(
      "header",
      {},
      element("h3", {}, "Console"),
      element("span", { class: "q" }, "console.log and KafkaJS, in simulated seconds"),
      element("button", { class: "btn", click: () => this.#clear() }, "Clear"),
    ),
    this.#list,
  );
  #instances: Instance[] = [];
  #rows = new Map<string, HTMLElement>();
  #cleared = new Set<string>();

  show(instances: Instance[]): void {
    this.#instances = instances;
    const list = this.#list;
    const wasAtEnd = list.scrollTop + list.clientHeight > list.scrollHeight - 30;
    const entries = this.#entries().filter(({ key }) => !this.#cleared.has(key));
    // Reuse existing rows, so that text stays selected while more output arrives.
    const rows = new Map(entries.map(({ key, entry, who }) => [key, this.#rows.get(key) ?? row(entry, who)]));
    for (const [key, old] of this.#rows) if (!rows.has(key)) old.remove();
    [...rows.values()].forEach((line, index) => {
      const next = list.children[index];
      if (!next) list.append(line);
      else if (next !== line) next.before(line);
    });
    this.#rows = rows;
    if (wasAtEnd) list.scrollTop = list.scrollHeight;
  }

  #entries(): { key: string; entry: ConsoleEntry; who: string }[] {
    const all = this.#instances.flatMap(({ name, console }) => {
      const who = this.#instances.length > 1 ? name : "";
      return console.map((entry) => ({ key: [name, who, entry.number, entry.at, entry.text].join(" "), entry, who }));
    });
    return all.toSorted((a, b) => a.entry.at - b.entry.at);
  }

  #clear(): void {
    for (const { key } of this.#entries()) this.#cleared.add(key);
    this.show(this.#instances);
  }
}

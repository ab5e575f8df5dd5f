// The console of one program: the lines of all its instances up to the moment that the stage shows.
import { element } from "./dom.ts";
import type { ConsoleEntry, Instance } from "./page.ts";

/** KafkaJS logs one JSON object a line. People read its level and its message first. */
function readable(text: string): string {
  if (!text.startsWith('{"level":')) return text;
  try {
    const { level, message, logger, timestamp: _timestamp, stack, ...details } = JSON.parse(text);
    if (logger !== "kafkajs") return text;
    const pairs = Object.entries(details).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    // The stack of an error in the program's own handler begins with what went wrong.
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
  // KafkaJS's lines are long, and would push the program's own out of sight.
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
      element("span", { class: "q" }, "console.log and KafkaJS, in seconds of the cluster"),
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
    // Rows that stay are not touched, so that text can be selected while more comes.
    const rows = new Map(entries.map(({ key, entry, who }) => [key, this.#rows.get(key) ?? row(entry, who)]));
    for (const [key, old] of this.#rows) if (!rows.has(key)) old.remove();
    [...rows.values()].forEach((line, index) => {
      if (list.children[index] !== line) list.insertBefore(line, list.children[index] ?? null);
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

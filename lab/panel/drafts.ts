// The programs in the editor. They are kept in the browser, apart from any session.
import { exampleSource } from "./examples.ts";
import { normalized, type Instance } from "./page.ts";

const KEY = "terrarium-lab";

export interface Draft {
  name: string;
  text: string;
  instances: number;
  /** Whether somebody has typed into it. Only a draft that nobody has is ever replaced. */
  isEdited: boolean;
}

const isDraft = (it: Partial<Draft> | null): it is Draft =>
  typeof it?.name === "string" && typeof it.text === "string" && Number.isInteger(it.instances);

function stored(): Draft[] {
  try {
    return (JSON.parse(localStorage.getItem(KEY) ?? "[]") as Draft[]).filter(isDraft);
  } catch {
    return [];
  }
}

export class Drafts {
  readonly all = stored();
  #current: Draft | undefined = this.all[0];
  /** The source that each program of the session had when it was looked at last. */
  #seen = new Map<string, string>();

  get current(): Draft {
    return (this.#current ??= this.all[0] ?? this.addExample("quickstart"));
  }

  set current(draft: Draft) {
    this.#current = draft;
  }

  named(name: string): Draft | undefined {
    return this.all.find((draft) => draft.name === name);
  }

  /** Adds a draft, with a number behind its name if that is taken. */
  add(wanted: string, text: string): Draft {
    let name = wanted;
    for (let number = 2; this.named(name); number++) name = `${wanted}${number}`;
    const draft = { name, text, instances: 1, isEdited: false };
    this.all.push(draft);
    return draft;
  }

  /** An example as it was written. If its draft was edited, it gets another. */
  addExample(name: string): Draft {
    const text = exampleSource(name) ?? "";
    return this.all.find((draft) => draft.text === text) ?? this.add(name, text);
  }

  remove(draft: Draft): void {
    this.all.splice(this.all.indexOf(draft), 1);
    if (this.#current === draft) this.#current = undefined;
    this.save();
  }

  /** Shows the code of programs that came with a link, a file or the terminal. Showing it does not run it. */
  adopt(instances: Instance[]): void {
    for (const { program, source } of instances.filter((it) => it.name === it.program)) {
      if (this.#seen.get(program) === source) continue;
      const draft = this.named(program) ?? this.add(program, source);
      if (!this.#seen.has(program)) {
        draft.instances = Math.max(1, instances.filter((it) => it.program === program && it.state !== "ended").length);
        if (!this.current.isEdited && !this.#seen.has(this.current.name)) this.current = draft;
      }
      if (!draft.isEdited && normalized(draft.text) !== source) draft.text = source;
      this.#seen.set(program, source);
    }
  }

  save(): void {
    try {
      localStorage.setItem(KEY, JSON.stringify(this.all));
    } catch {
      // Without storage the drafts last as long as the page. The page says that it cannot save.
    }
  }
}

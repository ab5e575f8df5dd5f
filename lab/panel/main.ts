// `panel.js`: defines `<terrarium-lab>`. The page makes the element before this file has arrived, and sets its properties
// `page` and `instances`, and its attributes `example` and `chosen`.
import { element } from "./dom.ts";
import type { Instance, Page } from "./page.ts";
import styles from "./panel.css";
import { Panel } from "./panel.ts";

let page: Page;
/** One for the whole visit: the element goes and comes with the view. */
const panel = new Panel(() => page);

class LabElement extends HTMLElement {
  static observedAttributes = ["example", "chosen"];

  set page(given: Page) {
    page = given;
  }

  set instances(instances: Instance[]) {
    panel.show(instances);
  }

  connectedCallback(): void {
    this.replaceChildren(...panel.parts);
    // What was set before the element was defined hides the setters.
    for (const name of ["page", "instances"]) {
      const early = Object.getOwnPropertyDescriptor(this, name);
      if (early && Reflect.deleteProperty(this, name)) Reflect.set(this, name, early.value);
    }
  }

  attributeChangedCallback(name: string, _old: string | null, value: string | null): void {
    if (name === "example") panel.openExample(value, true);
    else if (value !== null) panel.select(Number(value));
  }
}

document.head.append(element("style", {}, styles));
customElements.define("terrarium-lab", LabElement);

// Runs a lesson's static page, so that a learner can read the setup and make a prediction during the download.
// The app continues from the step in the URL, and from the answer in `window.earlyPrediction`.

/** @returns {boolean} Whether this browser has been here before. The app may then resume a lesson, or change its names. */
function isReturning() {
  try {
    return !!(navigator.serviceWorker?.controller ?? localStorage.getItem(`terrarium-course ${new URL("./", location.href).pathname}`));
  } catch {
    // Storage is blocked.
    return false;
  }
}

/** @param {string} id The lesson whose static page replaces this one, if it has such a page. */
async function loadLessonPage(id) {
  const ids = document.querySelector("meta[name=lesson-previews]")?.getAttribute("content")?.split(" ");
  if (!ids?.includes(id)) return;
  const response = await fetch(`lesson-${id}.html`, { signal: AbortSignal.timeout(10_000) });
  if (!response.ok) return;
  const other = new DOMParser().parseFromString(await response.text(), "text/html");
  other.querySelector("noscript")?.remove();
  for (const selector of ["title", "#static-styles", ".arriving"]) {
    const element = other.querySelector(selector);
    if (element) document.querySelector(selector)?.replaceWith(element);
  }
}

/** @type {(lesson: Element, step: string) => void} */
function showStep(lesson, step) {
  for (const part of lesson.querySelectorAll("[data-step]")) part.toggleAttribute("hidden", part.getAttribute("data-step") !== step);
}

/** @param {Element} lesson */
function enableSteps(lesson) {
  for (const button of lesson.querySelectorAll("button")) {
    const step = button.dataset.go;
    if (!step) continue;
    button.disabled = false;
    button.addEventListener("click", () => {
      showStep(lesson, step);
      lesson.querySelector(".lesson-body:not([hidden])")?.querySelector("h1")?.focus();
      history.replaceState(history.state, "", `${location.search.replace(/&step=[^&]*/g, "")}&step=${step}${location.hash}`);
    });
  }
}

/** @param {Element} lesson */
function enableChoices(lesson) {
  const choices = [...lesson.querySelectorAll("button")].filter((button) => button.matches(".choice"));
  /** @param {HTMLButtonElement} chosen */
  const choose = (chosen) => {
    for (const choice of choices) choice.setAttribute("aria-checked", String(choice.classList.toggle("on", choice === chosen)));
    chosen.focus();
    // The value is the option's position in the lesson's file, not on screen.
    Object.assign(window, { earlyPrediction: { lesson: lesson.getAttribute("data-lesson"), answer: Number(chosen.value) } });
  };
  for (const [position, choice] of choices.entries()) {
    choice.addEventListener("click", () => choose(choice));
    choice.addEventListener("keydown", (event) => {
      const move = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
      if (!move) return;
      event.preventDefault();
      choose(choices[(position + move + choices.length) % choices.length]);
    });
  }
}

/** @param {Element} lesson Gets the app's shortcuts: the space bar for the main button, and a letter or a number for an answer. */
function enableKeys(lesson) {
  addEventListener("keydown", (event) => {
    if (!lesson.isConnected || event.ctrlKey || event.metaKey || event.altKey) return;
    const buttons = [...lesson.querySelectorAll("button")].filter((button) => !button.closest("[hidden]"));
    const isOnControl = document.activeElement?.matches("button, a");
    const position = ["a", "b", "c", "d", "1", "2", "3", "4"].indexOf(event.key.toLowerCase()) % 4;
    const button =
      event.key === " " && !isOnControl
        ? buttons.find((it) => it.matches(".primary"))
        : buttons.filter((it) => it.matches(".choice"))[position];
    if (!button) return;
    event.preventDefault();
    button.click();
  });
}

/**
 * Shows the built-in lesson that the URL names, if any.
 *
 * @returns {Promise<boolean>} Whether the learner can make a prediction on it.
 */
export async function showPreview() {
  const query = new URLSearchParams(location.search);
  const find = () => document.querySelector("[data-lesson]");
  // A fragment with a value contains another lesson or a session.
  const isWanted = !isReturning() && !query.has("notes") && !location.hash.includes("=");
  // If this fails, the app still opens the lesson.
  if (isWanted && !find()) await loadLessonPage(query.get("lesson") ?? "").catch(() => {});
  const lesson = find();
  lesson?.classList.toggle("embedded", query.has("embed"));
  const step = query.get("step") ?? "";
  // Another seed has other names, and its options are in another order.
  if (!lesson || !isWanted || query.has("present") || step === "task" || (query.get("seed") ?? "1") !== "1") return false;
  if (["bet", "run", "look", "why"].includes(step)) showStep(lesson, "bet");
  enableSteps(lesson);
  enableChoices(lesson);
  enableKeys(lesson);
  return true;
}

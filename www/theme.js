// Sets the theme before the first paint: the one in the URL, or else the saved one, or else the system's.
{
  /** @returns {string | null} */
  const savedTheme = () => {
    try {
      const folder = location.pathname.slice(0, location.pathname.lastIndexOf("/") + 1);
      const own = `terrarium-theme ${folder}`;
      // Migrate the old key, which all pages on a host shared.
      const shared = localStorage.getItem("terrarium-theme");
      if (shared !== null && localStorage.getItem(own) === null) localStorage.setItem(own, shared);
      return JSON.parse(localStorage.getItem(own));
    } catch {
      // Storage is blocked or invalid, so fall back to the system theme.
      return null;
    }
  };
  /** @param {string | null} saved */
  const apply = (saved) => {
    const theme = new URLSearchParams(location.search).get("theme") ?? saved;
    const dark = theme ? theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
    document.documentElement.dataset.theme = dark ? "dark" : "light";
  };
  // If a local file uses `localStorage` just as it starts loading, Chromium sometimes drops all that the page stores later.
  if (location.protocol === "file:") {
    apply(null);
    addEventListener("DOMContentLoaded", () => apply(savedTheme()));
  } else {
    apply(savedTheme());
  }
  // The prerendered course list is hidden when the URL opens something else.
  document.documentElement.toggleAttribute("data-deep-link", !["", "?course"].includes(location.search + location.hash));
}

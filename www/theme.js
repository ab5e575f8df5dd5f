// Before the first pixel: the theme that the address names, or that was chosen here before, else the system's.
{
  let theme = null;
  try {
    const folder = location.pathname.slice(0, location.pathname.lastIndexOf("/") + 1);
    const own = `terrarium-theme ${folder}`;
    // In earlier versions all pages of a host shared one.
    const shared = localStorage.getItem("terrarium-theme");
    if (shared !== null && localStorage.getItem(own) === null) localStorage.setItem(own, shared);
    theme = JSON.parse(localStorage.getItem(own));
  } catch {
    // Storage is refused or holds something else: the system decides.
  }
  theme = new URLSearchParams(location.search).get("theme") ?? theme;
  const dark = theme ? theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  // The prerendered course list is hidden when the URL opens something else.
  document.documentElement.toggleAttribute("data-deep-link", !["", "?course"].includes(location.search + location.hash));
  document.documentElement.dataset.theme = dark ? "dark" : "light";
}

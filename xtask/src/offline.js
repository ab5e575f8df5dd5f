// Keeps every file of this version of the page, so that it opens without a network after its first load. A new version
// takes over when somebody asks for it, or when no tab shows the old one any more.
const VERSION = "";
const FILES = [];

const FOLDER = new URL("./", location).pathname;
// Pages in other folders of the same host have caches of their own.
const OURS = `terrarium ${FOLDER} `;
const NAME = OURS + VERSION;

const PAGE = [FOLDER, `${FOLDER}index.html`];
const PATHS = new Set(FILES.map(([name]) => new URL(name, location).pathname));
/** The code lab's files are fetched, and kept, only when somebody opens it. */
const isOfLab = (name) => name.startsWith("./lab/");
const fresh = ([name, integrity]) => new Request(name, { cache: "reload", integrity });

/** Fetches all files of this version, past the browser's HTTP cache: all are kept or none. */
async function install() {
  const cache = await caches.open(NAME);
  try {
    // The browser compares each with what was built: a server may be in the middle of its update.
    await cache.addAll(FILES.filter(([name]) => !isOfLab(name)).map(fresh));
    const page = await fetch("./", { cache: "reload" });
    const html = await page.text();
    if (!page.ok || !html.includes(VERSION)) throw new Error(`the server's page is not of version ${VERSION}`);
    await cache.put("./", new Response(html, { headers: { "Content-Type": "text/html; charset=utf-8" } }));
  } catch (error) {
    await caches.delete(NAME);
    throw error;
  }
}

/** Removes what older versions kept. */
async function clean() {
  for (const name of await caches.keys()) {
    if (name.startsWith(OURS) && name !== NAME) await caches.delete(name);
    // Before version 0.2 all pages of a host had one cache: only this page's files go.
    if (/^terrarium-[0-9a-f]{16}$/.test(name)) {
      const shared = await caches.open(name);
      for (const file of ["./", "./index.html", ...FILES.map(([file]) => file)]) await shared.delete(file);
      if ((await shared.keys()).length === 0) await caches.delete(name);
    }
  }
}

async function answer(request, isPage) {
  const { pathname, searchParams } = new URL(request.url);
  // A tab that still shows another version asks for that one's files: these do not fit it.
  if (!isPage && (searchParams.get("v") ?? VERSION) !== VERSION) return Response.error();
  const cache = await caches.open(NAME);
  // The address may hold choices, such as ?embed; they are the page's own affair.
  const kept = await cache.match(isPage ? "./" : request, { ignoreSearch: true, ignoreVary: true });
  if (kept) return kept;
  const ofLab = FILES.find(([name]) => isOfLab(name) && new URL(name, location).pathname === pathname);
  if (!ofLab) return fetch(request);
  await cache.add(fresh(ofLab));
  return cache.match(ofLab[0], { ignoreVary: true });
}

self.addEventListener("install", (event) => event.waitUntil(install()));
self.addEventListener("activate", (event) => event.waitUntil(clean()));
self.addEventListener("message", (event) => event.data === "take over" && self.skipWaiting());
self.addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  const isPage = PAGE.includes(pathname);
  // Nothing else is answered here: a folder below this one may hold another version of the page.
  const isOurs = event.request.method === "GET" && origin === location.origin && (isPage || PATHS.has(pathname));
  if (isOurs) event.respondWith(answer(event.request, isPage));
});

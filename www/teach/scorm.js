// Packages a playlist for a learning platform, as a SCORM 1.2 ZIP file. xtask/src/scorm.rs packages the whole course with
// the same wrapper, scorm.html.

const PAGE = "kafka-terrarium.html";

/** @param {Uint8Array} bytes @returns {number} */
function crc32(bytes) {
  const table = Array.from({ length: 256 }, (_, byte) => {
    let sum = byte;
    for (let bit = 0; bit < 8; bit += 1) sum = sum & 1 ? 0xedb88320 ^ (sum >>> 1) : sum >>> 1;
    return sum;
  });
  return ~bytes.reduce((sum, byte) => table[(sum ^ byte) & 0xff] ^ (sum >>> 8), -1) >>> 0;
}

/** @param {number[]} values @returns {number[]} Each value as two little-endian bytes. */
const short = (...values) => values.flatMap((value) => [value & 0xff, (value >>> 8) & 0xff]);
/** @param {number[]} values @returns {number[]} Each value as four little-endian bytes. */
const long = (...values) => values.flatMap((value) => short(value, value >>> 16));

/**
 * Creates a ZIP archive without compression, because the only large file is already compressed.
 *
 * @param {[name: string, text: string][]} files
 * @returns {Blob}
 */
function zip(files) {
  const parts = [];
  const directory = [];
  const encoder = new TextEncoder();
  let at = 0;
  for (const [file, text] of files) {
    const [name, bytes] = [encoder.encode(file), encoder.encode(text)];
    // Version 2.0, UTF-8 names, no compression, midnight on January 1, 1980.
    const about = [...short(20, 0x800, 0, 0, 0x21), ...long(crc32(bytes), bytes.length, bytes.length), ...short(name.length, 0)];
    const header = Uint8Array.of(...long(0x04034b50), ...about, ...name);
    directory.push(...long(0x02014b50), ...short(20), ...about, ...short(0, 0, 0), ...long(0, at), ...name);
    parts.push(header, bytes);
    at += header.length + bytes.length;
  }
  const end = [...long(0x06054b50), ...short(0, 0, files.length, files.length), ...long(directory.length, at), ...short(0)];
  return new Blob([...parts, Uint8Array.of(...directory, ...end)], { type: "application/zip" });
}

/**
 * @param {import("./teach.js").Tools} tools
 * @param {string} title
 * @param {{ id: string, title: string, link: string }[]} entries
 * @param {string | undefined} singleFile The URL of the single-file page. Without it, the package uses the links' host.
 * @returns {Promise<Blob>}
 */
export async function scorm({ read, escaped }, title, entries, singleFile) {
  const links = entries.map(({ id, link }) => [id, singleFile ? PAGE + link.slice(link.indexOf("?")) : link]);
  const wrapper = (await read("teach/scorm.html")).replace("LINKS = {}", () => `LINKS = ${JSON.stringify(Object.fromEntries(links))}`);
  /** @type {[string, string][]} */
  const files = [["lesson.html", wrapper]];
  if (singleFile) {
    const response = await fetch(singleFile);
    if (!response.ok) throw new Error(`cannot download ${singleFile}`);
    files.push([PAGE, await response.text()]);
  }
  const item = (/** @type {typeof entries[0]} */ { id, title: name }) => {
    return `<item identifier="lesson-${id}" identifierref="page" parameters="?lesson=${id}"><title>${escaped(name)}</title></item>`;
  };
  const manifest = `<?xml version="1.0" encoding="UTF-8"?>
<manifest identifier="kafka-terrarium-playlist" version="1.2"
    xmlns="http://www.imsproject.org/xsd/imscp_rootv1p1p2" xmlns:adlcp="http://www.adlnet.org/xsd/adlcp_rootv1p2">
  <metadata><schema>ADL SCORM</schema><schemaversion>1.2</schemaversion></metadata>
  <organizations default="course">
    <organization identifier="course">
      <title>${escaped(title)}</title>
      ${entries.map(item).join("\n      ")}
    </organization>
  </organizations>
  <resources>
    <resource identifier="page" type="webcontent" adlcp:scormtype="sco" href="lesson.html">
      ${files.map(([name]) => `<file href="${name}"/>`).join("\n      ")}
    </resource>
  </resources>
</manifest>
`;
  return zip([["imsmanifest.xml", manifest], ...files]);
}

// Copies of an engine's memory. Two copies share the pages that are the same in both.

/** 16 KiB, in 32-bit words. */
const PAGE = 4096;

export type Snapshot = readonly Int32Array[];

export const byteLength = (snapshot: Snapshot): number => snapshot.length * PAGE * 4;

export function takeSnapshot(memory: ArrayBuffer, earlier: Snapshot = []): Snapshot {
  const words = new Int32Array(memory);
  const pages: Int32Array[] = [];
  for (let start = 0; start < words.length; start += PAGE) {
    const old = earlier[pages.length];
    let same = 0;
    if (old) while (same < PAGE && old[same] === words[start + same]) same++;
    pages.push(old && same === PAGE ? old : words.slice(start, start + PAGE));
  }
  return pages;
}

export function restoreSnapshot(memory: ArrayBuffer, snapshot: Snapshot): void {
  const words = new Int32Array(memory);
  snapshot.forEach((page, index) => words.set(page, index * PAGE));
}

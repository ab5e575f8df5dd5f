// Browser translation, and extensions that highlight words, replace text nodes with their own elements. Yew would then
// update nodes that are no longer on the page. So this remembers the children that Yew gave each element, and puts them
// back before Yew touches one that has been displaced. The browser then translates the new text.
{
  const { insertBefore, removeChild } = Node.prototype;
  /** @type {WeakMap<Node, Node[]>} */
  const children = new WeakMap();
  /** @type {WeakMap<Node, Node>} */
  const parents = new WeakMap();

  /** @param {Node | null} node */
  const restore = (node) => {
    const parent = node && parents.get(node);
    if (!parent || node.parentNode === parent) return;
    const own = children.get(parent) ?? [];
    for (const other of Array.from(parent.childNodes)) if (!own.includes(other)) other.remove();
    own.forEach((child, n) => {
      if (parent.childNodes[n] !== child) insertBefore.call(parent, child, parent.childNodes[n] ?? null);
    });
  };

  /** @param {Node} node */
  const forget = (node) => {
    restore(node);
    const parent = parents.get(node);
    const own = parent && children.get(parent);
    own?.splice(own.indexOf(node), 1);
    parents.delete(node);
  };

  Node.prototype.insertBefore = function (node, next) {
    restore(next);
    forget(node);
    insertBefore.call(this, node, next?.parentNode === this ? next : null);
    const own = children.get(this) ?? [];
    const at = next ? own.indexOf(next) : -1;
    own.splice(at < 0 ? own.length : at, 0, node);
    children.set(this, own);
    parents.set(node, this);
    return node;
  };

  Node.prototype.removeChild = function (node) {
    forget(node);
    removeChild.call(this, node);
    return node;
  };

  Object.defineProperty(Text.prototype, "nodeValue", {
    configurable: true,
    get() {
      return this.data;
    },
    set(text) {
      restore(this);
      this.data = text;
    },
  });
}

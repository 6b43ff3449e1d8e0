// Merges new HTML into the existing DOM, which preserves focus, selection and scroll position.
export const parse = html => new DOMParser().parseFromString(html, "text/html");

// Moving an element, as when a job's line changes its position, makes it lose the focus.
export function merge(current, updated) {
  const focused = document.activeElement;
  morph(current, updated);
  if (focused?.isConnected && focused !== document.activeElement) focused.focus({ preventScroll: true });
}

function morph(current, updated) {
  if (current.nodeType !== updated.nodeType || current.nodeName !== updated.nodeName
    || (current.id || "") !== (updated.id || "")) {
    current.replaceWith(document.importNode(updated, true));
    return;
  }
  if (current.nodeType !== Node.ELEMENT_NODE) {
    if (current.nodeValue !== updated.nodeValue) current.nodeValue = updated.nodeValue;
    return;
  }
  // A <details> element that the user has expanded stays open.
  const preserved = current.nodeName === "DETAILS" ? "open" : "";
  for (const { name } of [...current.attributes]) {
    if (name !== preserved && !updated.hasAttribute(name)) current.removeAttribute(name);
  }
  for (const { name, value } of updated.attributes) {
    if (current.getAttribute(name) !== value) current.setAttribute(name, value);
  }
  // partitions.js writes the content of the elements that are marked as script-owned.
  if (updated.dataset?.scriptOwned) return;
  // A live update has neither the text of the time counters nor an admin's details, which page.js fills in.
  const isPlaceholder = (updated.dataset?.tick || updated.dataset?.admin) && !updated.hasChildNodes();
  if (!isPlaceholder) morphChildren(current, [...updated.childNodes]);
}

// Pairs the current and the updated DOM children by ID if they have one, otherwise by position. Without the IDs,
// removing a table row would rewrite every row after it.
function morphChildren(parent, updated) {
  const keptIds = new Set(updated.map(child => child.id).filter(id => id));
  const currentById = new Map([...parent.children].map(element => [element.id, element]));
  updated.forEach((child, index) => {
    let node = parent.childNodes[index];
    const match = child.id ? currentById.get(child.id) : node && !keptIds.has(node.id) ? node : undefined;
    // Obsolete DOM nodes are removed first so that the matching element need not move, which would make it lose
    // focus.
    while (match && node && node !== match && !keptIds.has(node.id)) {
      const next = node.nextSibling;
      node.remove();
      node = next;
    }
    if (!match) parent.insertBefore(document.importNode(child, true), node ?? null);
    else {
      if (match !== node) parent.insertBefore(match, node);
      morph(match, child);
    }
  });
  while (parent.childNodes.length > updated.length) parent.lastChild.remove();
}

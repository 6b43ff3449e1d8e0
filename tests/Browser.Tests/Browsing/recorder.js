// Runs before the page's script. Records each state of the page and the time at which it appeared.
(() => {
  const states = window.states = [];
  const text = (root, selector) => root.querySelector(selector)?.textContent.trim().replace(/\s+/g, " ") ?? "";
  function record() {
    const board = document.getElementById("board");
    if (!board || states.length >= 2000) return;
    const now = {
      leader: text(board, ".leader .name"),
      term: Number(board.querySelector(".facts .term")?.dataset.term) || 0,
      condition: board.querySelector("[data-condition]")?.dataset.condition ?? "",
      sentence: text(board, "h1"),
      transition: text(board, ".transitions li .what"),
      transitionTerm:
        Number(board.querySelector(".transitions li:first-child .export")?.search.split("term=")[1]) || 0,
      command: text(board, "[data-drill]"),
      board: text(document, "#board"),
    };
    const last = states.at(-1);
    if (!last || Object.keys(now).some(key => now[key] !== last[key])) states.push({ at: Date.now(), ...now });
  }
  addEventListener("DOMContentLoaded", () => {
    record();
    new MutationObserver(record)
      .observe(document, { subtree: true, childList: true, characterData: true, attributes: true });
  });
})();

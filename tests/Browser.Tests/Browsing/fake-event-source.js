// Runs before the page's script. Replaces EventSource so that a test, not the server, sends the HTML updates.
(() => {
  let onBoard;
  window.EventSource = class {
    static CLOSED = 2;
    readyState = 1;
    addEventListener(kind, listener) { if (kind === "board") onBoard = listener; }
    close() {}
  };

  /** Applies a change to a copy of the current board and delivers the copy as a server rendering. */
  window.render = change => {
    const board = document.getElementById("board").cloneNode(true);
    for (const details of board.querySelectorAll("details")) details.removeAttribute("open");
    change(board);
    onBoard({ data: board.outerHTML });
  };
})();

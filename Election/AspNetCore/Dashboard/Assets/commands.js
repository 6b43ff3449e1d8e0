// Submits the forms of failover tests and job commands with fetch, so the page does not reload and keeps its focus.
import { parse } from "./merge.js";

const submitting = new Set();
const recheckInterval = 3000;
const recheckTimeout = 30000; // Longer than the server waits for the store.

// Distinguishes the script's requests from those of a form. A replica of another release expects this value.
export const scriptHeaders = { "Election-Admin": "policy" };

// Each form has a single-use nonce, so renewForms must load new ones for the next request.
export function handleCommands(renewForms) {
  document.addEventListener("submit", event => submit(event, renewForms));
  // A quick response renews the nonce between the clicks of a double click, or between the repeats of a held key.
  document.addEventListener("click", event => { if (event.detail > 1) ignoreCommand(event); });
  document.addEventListener("keydown", event => { if (event.repeat && event.key === "Enter") ignoreCommand(event); });
}

function ignoreCommand(event) {
  if (event.target.closest("button")?.form?.getAttribute("action") === "drills") event.preventDefault();
}

// The server words the questions of job commands, because only it knows which runs they affect.
function confirmKill(form, button) {
  if (button?.name !== "drill" || !["kill", "all"].includes(button.value)) return true;
  const option = form.elements.node.selectedOptions[0];
  const target = button.value === "all" || option.value === "leader" ? "the leader" : option.text;
  return confirm(`${button.textContent.trim()}? This terminates the process of ${target}.`);
}

async function submit(event, renewForms) {
  const form = event.target;
  if (form.getAttribute("action") !== "drills") return;
  event.preventDefault();
  const button = event.submitter;
  // The server detects a double click too, but not if a load balancer sends the two requests to different replicas.
  if (submitting.has(button) || !confirmKill(form, button)) return;
  const error = document.getElementById("said");
  const receipt = document.getElementById("receipt");
  error.textContent = receipt.textContent = "";
  submitting.add(button);
  const fields = new FormData(form, button);
  let reply = await post(button?.getAttribute("formaction") ?? "drills", fields);
  // The server asks again if the command has come to affect more runs than its question has shown.
  while (reply.confirmation && confirm(questionOf(reply.confirmation))) {
    reply = await post("drills", new FormData(reply.confirmation));
  }
  if (reply.status) await renewForms().catch(() => {});
  submitting.delete(button);
  if (reply.error) removeWhenResolved(show(error, reply.error), fields);
  else if (reply.result) show(receipt, reply.result);
}

function questionOf(confirmation) {
  return [...confirmation.querySelectorAll("h1, #consequence")].map(part => part.textContent).join(" ").trim();
}

// Returns the status, which is 0 without a response, and one of a result, an error and the form of a confirmation.
async function post(path, fields, signal) {
  try {
    const body = new URLSearchParams(fields);
    const response = await fetch(path, { method: "POST", body, headers: scriptHeaders, signal });
    const { status } = response;
    const text = await response.text();
    if (response.redirected) return { status, error: "The request was redirected. Reload the page and sign in again." };
    if (!response.ok) return { status, error: parse(text).querySelector("h1")?.textContent ?? unexplained(status) };
    const isPage = response.headers.get("Content-Type")?.startsWith("text/html");
    return isPage ? { status, confirmation: parse(text).getElementById("confirmation") } : { status, result: text };
  } catch {
    const doubt = path === "drills" ? "The request may or may not have run." : "Nothing was changed.";
    return { status: 0, error: `The server of the election page did not respond. ${doubt}` };
  }
}

// These responses come from the application, a proxy or a replica of another release, and not from the page.
function unexplained(status) {
  if (status === 401 || status === 403) return "You are no longer signed in as an admin. Reload the page and sign in.";
  if (status >= 500) return "The server of the election page failed or is unavailable. Check the job's state.";
  return "The server does not accept this request from this version of the page. Reload the page.";
}

// Returns the button that closes the message. It stays in the document for as long as the message is shown.
function show(element, text) {
  const close = document.createElement("button");
  Object.assign(close, { type: "button", className: "close", ariaLabel: "Close" });
  close.addEventListener("click", () => element.replaceChildren());
  element.replaceChildren(text, close);
  return close;
}

// A preview changes nothing, and is refused for the same reasons as its command. An error is therefore no longer true
// when the preview's outcome changes. One that the preview cannot reproduce stays until the user closes it.
async function removeWhenResolved(close, fields) {
  const first = await previewOutcome(fields);
  while (first && close.isConnected) {
    await new Promise(resolve => setTimeout(resolve, recheckInterval));
    if (close.isConnected && !document.hidden && await previewOutcome(fields) !== first) {
      close.parentElement?.replaceChildren();
    }
  }
}

// The details of an outage vary from one request to the next.
async function previewOutcome(fields) {
  const { status, error } = await post("confirm", fields, AbortSignal.timeout(recheckTimeout));
  return status === 0 || status >= 500 ? "unavailable" : error;
}

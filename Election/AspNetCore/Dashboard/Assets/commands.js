// Submits the forms of failover tests and job commands with fetch, so the page does not reload and keeps its focus.
import { parse } from "./merge.js";

const submitting = new Set();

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

function occurrenceQuestion(form, button) {
  const { time, partition } = form.elements;
  const keys = partition?.value ? ` for the key ${partition.value}` : " for all partitions";
  return `Run ${time.value.trim()} of ${button.value}${partition ? keys : ""}? ${button.dataset.confirm}`;
}

function rangeQuestion(form, button) {
  const { from, through, partition } = form.elements;
  const times = `from ${from.value.trim() || "the first"} through ${through.value.trim() || "the last"}`;
  const key = partition?.value ? ` for the key ${partition.value}` : "";
  return `${button.textContent.trim()} unfinished runs of ${button.value} ${times}${key}? ${button.dataset.confirm}`;
}

function questionOf(form, button) {
  if (form.id === "range") return rangeQuestion(form, button);
  if (form.id === "occurrence") return occurrenceQuestion(form, button);
  if (button?.name !== "drill" || !["kill", "all"].includes(button.value)) return button?.dataset.confirm;
  const option = form.elements.node.selectedOptions[0];
  const target = button.value === "all" || option.value === "leader" ? "the leader" : option.text;
  return `${button.textContent.trim()}? This terminates the process of ${target}.`;
}

async function submit(event, renewForms) {
  const form = event.target;
  if (form.getAttribute("action") !== "drills") return;
  event.preventDefault();
  const button = event.submitter;
  // The server detects a double click too, but not if a load balancer sends the two requests to different replicas.
  if (submitting.has(button)) return;
  const question = questionOf(form, button);
  if (question && !confirm(question)) return;
  const error = document.getElementById("said");
  const receipt = document.getElementById("receipt");
  error.textContent = receipt.textContent = "";
  submitting.add(button);
  try {
    const response = await fetch("drills", {
      method: "POST",
      body: new URLSearchParams(new FormData(form, button)),
      headers: scriptHeaders,
    });
    const text = await response.text();
    await renewForms().catch(() => {});
    if (response.redirected) error.textContent = "The request was redirected. Reload the page and sign in again.";
    else if (response.ok) receipt.textContent = text;
    else error.textContent = parse(text).querySelector("h1")?.textContent ?? "The request was rejected.";
  } catch {
    error.textContent = "The server of the election page did not respond. The request may or may not have run.";
  }
  submitting.delete(button);
}

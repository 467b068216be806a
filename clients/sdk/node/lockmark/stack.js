// Reads and shortens V8 stack traces.
"use strict";
const fs = require("node:fs");
const { fileURLToPath } = require("node:url");

/**
 * @typedef {object} Frame
 * @property {string} text the line of the trace
 * @property {string} name the function
 * @property {string} file a path, a node: module, or empty for a built-in function
 * @property {number} line
 * @property {number} column
 */

const FRAME = /^\s+at (?:async )?(?:([^/]*?) \()?(?:(.+):(\d+):(\d+)|.*?)\)?$/;
const MAX_CAUSES = 3;

/** @param {string} text @returns {Frame | undefined} */
function frameOf(text) {
  const match = FRAME.exec(text);
  if (!match) return undefined;
  const [, name = "", place = "", line = 0, column = 0] = match;
  const file = place.startsWith("file:///") ? fileURLToPath(place) : place;
  return { text, name, file, line: Number(line), column: Number(column) };
}

/** The innermost frame comes first. @param {any} error @returns {Frame[]} */
function framesOf(error) {
  if (typeof error?.stack !== "string") return [];
  return error.stack.split("\n").flatMap((/** @type {string} */ text) => frameOf(text) ?? []);
}

/** @param {Frame} frame */
const isHelper = ({ file }) =>
  file.startsWith(`${__dirname}/`) || /\/launcher\/(node|resolve)_/.test(file);

/** Whether the frame is in the user's code rather than in a package. @param {Frame} frame */
const isLocal = (frame) =>
  frame.file.startsWith("/") && !frame.file.includes("/node_modules/") && !isHelper(frame);

/** Whether the frame is in the file that was started. @param {Frame} frame */
function isInAdapter(frame) {
  try {
    return fs.realpathSync(frame.file) === fs.realpathSync(process.argv[1]);
  } catch {
    return false;
  }
}

/** Any value can be thrown, including one that has no toString. @param {any} error */
function messageOf(error) {
  try {
    // A failed connection to a name with several addresses has no message of its own.
    const isGroup = error instanceof AggregateError && !error.message;
    return isGroup ? `${error}: ${error.errors.join("; ")}` : String(error);
  } catch {
    return "an exception that cannot be printed";
  }
}

const DEFECTS = [TypeError, RangeError, ReferenceError];

/** The programming error that this one is or wraps. @param {any} error @returns {any} */
function defectIn(error, depth = 0) {
  // fetch() reports a network failure as a TypeError with a cause.
  if (DEFECTS.includes(error?.constructor) && !error.cause) return error;
  if (depth >= MAX_CAUSES || /Connection|Timeout/.test(error?.constructor?.name)) return undefined;
  const inner = error instanceof AggregateError ? error.errors : [];
  return [...inner, error?.cause].map((part) => part && defectIn(part, depth + 1)).find(Boolean);
}

/** The message, starting with the type that tells whose fault it is. @param {any} error */
function descriptionOf(error) {
  const defect = defectIn(error);
  if (defect === error) return messageOf(error);
  const type = error?.constructor?.name;
  if (defect) return `${messageOf(defect)} (wrapped in ${type})`;
  // A subclass inherits the name of the built-in type.
  const base = [...DEFECTS, Error].find((its) => error instanceof its && error.name === its.name);
  const isSubclass = base && type && type !== base.name && !error.code;
  return isSubclass ? `${type}: ${error.message}` : messageOf(error);
}

/**
 * The message, frames and causes of an error, without the frames of this library and of Node.js.
 * @param {any} error @returns {string}
 */
function traceOf(error, depth = 0) {
  const lines = typeof error?.stack === "string" ? error.stack.split("\n") : [];
  const frames = framesOf(error).filter((f) => f.file && !/^node:/.test(f.file) && !isHelper(f));
  // The stack of a syntax error starts with the offending line.
  const quotesSource = error instanceof SyntaxError && /^(\/|file:).*:\d+$/.test(lines[0]);
  const head = quotesSource ? lines.filter((/** @type {string} */ l) => !frameOf(l)) : [];
  if (!quotesSource) head.push(messageOf(error));
  const trace = [...head, ...frames.map((frame) => frame.text)].join("\n");
  if (!error?.cause || depth >= MAX_CAUSES) return trace;
  return `${trace}\nCaused by: ${traceOf(error.cause, depth + 1)}`;
}

module.exports = { descriptionOf, framesOf, isHelper, isInAdapter, isLocal, traceOf };

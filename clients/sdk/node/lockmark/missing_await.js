// Finds a forgotten await, as in `if (mutex.tryAcquire()) return mutex`.
//
// A pending promise alone proves nothing: a correct in-memory lock or synchronous driver may start
// a watchdog or keep a promise for its waiters. So the source of the call must also show that its
// result was tested for truth, or that the result of an acquire was dropped.
"use strict";
const fs = require("node:fs");
const { promiseHooks } = require("node:v8");
const { framesOf, isHelper, isLocal } = require("./stack.js");

/** @typedef {import("./stack.js").Frame} Frame */

const WATCHED_CALLS = 3;
const MAX_PROMISES = 200;
const CONTEXT_CHARS = 400;

const ARGUMENTS = String.raw`\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)`;
// A frame points at the method's name, so this matches the `redis(client).` before it.
const RECEIVER = new RegExp(
  String.raw`(?:new\s+)?(?:[\w$#]+(?:${ARGUMENTS}|\[[^\]]*\])?!?\s*\??\.\s*)*$`,
);
const CALL = new RegExp(String.raw`^[\w$#.]*${ARGUMENTS}\s*`);
const ACQUIRE_NAME = /(^|\.)(try)?(acquire|lock|acquireLock)$/i;

/** The source text on both sides of the call at this frame. @param {Frame} frame */
function surroundingsOf({ file, line, column }) {
  const lines = fs.readFileSync(file, "utf8").split("\n");
  const head = [...lines.slice(0, line - 1), lines[line - 1].slice(0, column - 1)].join("\n");
  const tail = [lines[line - 1].slice(column - 1), ...lines.slice(line)].join("\n");
  if (!CALL.test(tail)) return undefined;
  const before = head.replace(/(^|\s)\/\/.*\n/g, "\n").slice(-CONTEXT_CHARS);
  return {
    before: before.replace(RECEIVER, "").trimEnd(),
    after: tail.replace(CALL, "").slice(0, CONTEXT_CHARS),
  };
}

/** @param {{before: string, after: string}} code */
function isTested({ before, after }) {
  if (/\bawait[\s(]*$/.test(before) || /^(\??\.|\[|\()/.test(after)) return false;
  if (/^(\?(?!\?)|&&)/.test(after) || before.endsWith("!")) return true;
  if (/\b(if|while)\s*\($/.test(before)) return after.startsWith(")");
  const name = /\b(?:const|let|var)\s+(\w+)\s*=$/.exec(before)?.[1];
  const test = String.raw`^;?\s*(if\s*\(!?${name}\)|return\s+${name}\s*(\?\s|&&))`;
  return name !== undefined && new RegExp(test).test(after);
}

/**
 * Follows a promise from its creation to the code that received it, and returns that frame if the
 * code should have awaited it. `isSure` is false if a package may have kept the promise for itself.
 * @param {Frame[]} frames @param {boolean} mayBeHold
 */
function findMisuse(frames, mayBeHold) {
  // An async function creates its promise in its own frame, and `new Promise` in a built-in.
  const isAsync = Boolean(frames[0]?.file);
  const first = frames.findIndex((frame, i) => i > 0 && isLocal(frame));
  if (first < 0) return undefined;
  const isSure = first === 1;
  for (const frame of frames.slice(first)) {
    const code = isLocal(frame) ? surroundingsOf(frame) : undefined;
    if (!code) return undefined;
    if (isTested(code)) return { frame, isSure };
    const isDropped = /[;{}]$/.test(code.before) && /^[;}]|^return\b/.test(code.after);
    const isAcquire = isAsync && isSure && ACQUIRE_NAME.test(frames[0].name);
    if (isDropped && isAcquire && !mayBeHold) return { frame, isSure };
    if (!/(\breturn|=>)$/.test(code.before)) return undefined;
  }
  return undefined;
}

/**
 * Collects the new promises that nothing awaits, until the returned function is called.
 * @param {Map<Promise<unknown>, object>} unawaited
 */
function trackPromises(unawaited) {
  return promiseHooks.createHook({
    init: function init(promise, parent) {
      unawaited.delete(parent);
      if (unawaited.size >= MAX_PROMISES) return;
      const origin = {};
      Error.captureStackTrace(origin, init);
      unawaited.set(promise, origin);
    },
    settled: (promise) => void unawaited.delete(promise),
  });
}

/** Watches the first acquires until the event loop turns. Later calls cost nothing. */
class AwaitCheck {
  callsLeft = WATCHED_CALLS;
  isWatching = false;
  /**
   * Once a promise hook has been used, V8 keeps all promises slower. A measured load therefore
   * starts without hooks, and uses them only after a grant that waited for no I/O.
   */
  usesHooks = true;

  /** @param {(message: string) => void} fail */
  constructor(fail) {
    this.fail = fail;
  }

  get wantsCall() {
    return this.callsLeft > 0 && !this.isWatching;
  }

  /** @param {() => unknown} acquire */
  async watch(acquire) {
    /** @type {Map<Promise<unknown>, object>} */
    const unawaited = new Map();
    const stopHooks = this.usesHooks ? trackPromises(unawaited) : undefined;
    let isOver = false;
    const stop = () => {
      if (isOver) return;
      isOver = true;
      this.isWatching = false;
      stopHooks?.();
    };
    this.callsLeft--;
    this.isWatching = true;
    setImmediate(stop);
    try {
      const handle = await acquire();
      const isEarlyGrant = handle && !isOver;
      stop();
      if (isEarlyGrant && stopHooks) this.examine(unawaited);
      else if (isEarlyGrant) [this.usesHooks, this.callsLeft] = [true, WATCHED_CALLS];
      return handle;
    } finally {
      stop();
    }
  }

  /** @param {Map<Promise<unknown>, object>} unawaited */
  examine(unawaited) {
    const origins = [...unawaited].map(([promise, origin]) => {
      const frames = framesOf(origin);
      const start = frames.findIndex((frame) => !frame.file.startsWith("node:internal/"));
      return { promise, frames: frames.slice(start) };
    });
    // An adapter that splits a scoped lock by hand leaves its scope pending on purpose.
    const mayBeHold = origins.some(
      ({ frames: [creator, caller] }) =>
        /^new Promise|withResolvers/.test(creator?.name) && caller && isLocal(caller),
    );
    for (const { promise, frames } of origins) {
      if (frames.length === 0 || isHelper(frames[0])) continue;
      try {
        const misuse = findMisuse(frames, mayBeHold);
        if (misuse) this.report(misuse, promise);
      } catch {
        // The source is unreadable, or does not match its source map.
      }
    }
  }

  /** @param {{frame: Frame, isSure: boolean}} misuse @param {Promise<unknown>} promise */
  report({ frame, isSure }, promise) {
    const source = fs.readFileSync(frame.file, "utf8").split("\n")[frame.line - 1].trim();
    const message =
      "acquire granted the lock without waiting for a promise; add the missing await\n" +
      `${frame.file}:${frame.line}: ${source}`;
    if (isSure) this.fail(message);
    // A reply has a value. Timers and the promises that wake waiters have none.
    else promise.then((value) => value !== undefined && this.fail(message), () => {});
  }
}

module.exports = { AwaitCheck };

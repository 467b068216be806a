// Turns an adapter's exceptions into outcomes, traces and fatal errors.
"use strict";
const { send } = require("./output.js");
const { descriptionOf, framesOf, isInAdapter, traceOf } = require("./stack.js");

// Formatting a stack takes longer than a lock call, so a flood of errors is only sampled.
const STACKS_PER_SECOND = 100;

class Refused extends Error {
  /** @param {string} why */
  constructor(why) {
    super(why);
    this.why = why;
  }
}

/** @param {string} why */
const refusal = (why) => ({ outcome: "refused", why });

class Errors {
  /** The operations that have returned normally. */
  worked = { acquire: false, release: false, renew: false, wipe: false };
  /** @type {Set<string>} */ traced = new Set();
  /** @type {Set<string>} */ types = new Set();
  hasFailed = false;
  stacksLeft = 0;
  nextSecond = 0;

  /** @param {string[]} passwords */
  constructor(passwords) {
    const forms = (/** @type {string} */ p) => [p, encodeURIComponent(p), JSON.stringify(p)];
    this.secrets = passwords.filter(Boolean).flatMap(forms);
  }

  /** @param {string} text */
  redact(text) {
    return this.secrets.reduce((rest, secret) => rest.replaceAll(secret, "***"), text);
  }

  /** Ends the run. @param {string} message */
  fail(message) {
    if (!this.hasFailed) send({ failed: this.redact(message) });
    this.hasFailed = true;
  }

  /** @param {keyof Errors["worked"]} op @param {unknown} error @returns {Record<string, any>} */
  outcomeOf(op, error) {
    if (error instanceof Refused) return refusal(error.why);
    const doubt = { outcome: "doubt", why: "lost", error: this.redact(descriptionOf(error)) };
    const type = `${op} ${error instanceof Error ? error.name : typeof error}`;
    if (!this.mayReadStack(type)) return doubt;
    const frames = framesOf(error);
    const place = `${type} ${frames.find((frame) => frame.file.startsWith("/"))?.text}`;
    if (this.traced.has(place)) return doubt;
    this.traced.add(place);
    const trace = this.redact(traceOf(error));
    if (this.isMistake(op, error) && frames.length > 0 && isInAdapter(frames[0])) {
      this.fail(`${op}: ${trace}`);
    } else {
      console.error(`${op}: ${trace}`);
    }
    return { ...doubt, trace };
  }

  /** @param {string} type */
  mayReadStack(type) {
    const now = performance.now();
    if (now >= this.nextSecond) {
      this.nextSecond = now + 1000;
      this.stacksLeft = STACKS_PER_SECOND;
    }
    const isNew = !this.types.has(type);
    this.types.add(type);
    return this.stacksLeft-- > 0 || isNew;
  }

  /**
   * A TypeError can also follow a network fault, if a request yields null or an incomplete result.
   * @param {keyof Errors["worked"]} op @param {unknown} error
   */
  isMistake(op, error) {
    if (error instanceof ReferenceError) return true;
    return error instanceof TypeError && !this.worked[op] && !/\bnull\b/.test(error.message);
  }
}

module.exports = { Errors, Refused, refusal };

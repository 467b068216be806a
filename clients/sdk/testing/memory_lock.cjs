// The lock of memory_lock.py in JavaScript.
"use strict";
const { setTimeout: sleep } = require("node:timers/promises");
const lockmark = require("lockmark");

const holders = {};
const grants = {};
const tried = new Set();

const isFirstRelease = (call, key) => call.key === key && !tried.has(key) && tried.add(key);

module.exports = {
  connect(setup) {
    if (setup.options.fail) throw new Error(`rejected ${setup.password}`);
    setup.features.add("cancel").add(setup.options.feature ?? "cancel");
    if (setup.options.polls) setup.features.delete("server-side wait");
    if (setup.options.fixed_ms) setup.fixedLease = Number(setup.options.fixed_ms);
    setup.version = `lease ${setup.lease}`;
    setup.label = "memory";
  },
  async acquire(call) {
    console.log("acquiring", call.name);
    if (call.key === "waits") await sleep(1e9, null, { signal: call.signal });
    if (call.key === "throws") throw new Error("broken");
    if (call.key === "doomed") call.lost();
    const held = (holders[call.name] ??= []);
    if (held.length > 0 && !call.shared && !held.includes(call.client)) return null;
    grants[call.name] = call.lost;
    call.token = held.push(call.client);
    return call.token;
  },
  renew(handle, call) {
    call.token = handle;
    return holders[call.name].includes(call.client);
  },
  async release(handle, call) {
    console.log("releasing", call.name, "with", handle);
    if (isFirstRelease(call, "stalls")) await sleep(1e9, null, { signal: call.signal });
    if (isFirstRelease(call, "flaky")) throw new Error("broken");
    const index = holders[call.name].indexOf(call.client);
    if (index < 0) return false;
    holders[call.name].splice(index, 1);
    return call.key === "silent" ? undefined : true;
  },
  wipe(names) {
    for (const name of names) {
      holders[name] = [];
      grants[name]();
    }
  },
};

if (require.main === module) lockmark.run(module.exports);

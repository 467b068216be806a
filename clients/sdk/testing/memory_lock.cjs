// The lock of memory_lock.py in JavaScript.
"use strict";
const { setTimeout: sleep } = require("node:timers/promises");
const lockmark = require("lockmark");

const holders = {};

module.exports = {
  connect(setup) {
    if (setup.options.fail) throw new Error(`rejected ${setup.password}`);
    setup.features.add("cancel").add(setup.options.feature ?? "cancel");
    setup.version = `lease ${setup.lease}`;
    setup.label = "memory";
  },
  async acquire(call) {
    console.log("acquiring", call.name);
    if (call.key === "waits") await sleep(1e9, null, { signal: call.signal });
    if (call.key === "throws") throw new Error("broken");
    const held = (holders[call.name] ??= []);
    if (held.length > 0 && !call.shared && !held.includes(call.client)) return null;
    call.token = held.push(call.client);
    return call.token;
  },
  renew(handle, call) {
    call.token = handle;
    return holders[call.name].includes(call.client);
  },
  release(handle, call) {
    const index = holders[call.name].indexOf(call.client);
    if (index < 0) return false;
    holders[call.name].splice(index, 1);
    return call.key === "silent" ? undefined : true;
  },
  wipe: (names) => names.forEach((name) => (holders[name] = [])),
};

if (require.main === module) lockmark.run(module.exports);

// Writes protocol messages. Loading this module redirects process.stdout to standard error,
// because the protocol needs standard output for itself.
"use strict";

// The stream queues whatever a full pipe does not accept, so lines stay whole and in order.
const write = process.stdout.write.bind(process.stdout);
process.stdout.write = process.stderr.write.bind(process.stderr);

/** @param {string} line */
const sendLine = (line) => void write(line + "\n");
/** @param {object} message */
const send = (message) => sendLine(JSON.stringify(message));

module.exports = { send, sendLine };

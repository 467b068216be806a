"""An exec/lock adapter for one client: slow_lock.py DELAY_SECONDS STARTS_FILE

It grants every request after the delay, and adds a line to the file each time it starts.
"""
import json
import sys
import time

hello = json.loads(sys.stdin.readline())
if hello["clients"]:
    with open(sys.argv[2], "a", encoding="utf-8") as starts:
        starts.write("started\n")
print(json.dumps({"ready": True, "version": "slow", "features": ["lease"]}), flush=True)
for call in map(json.loads, sys.stdin):
    if call["op"] == "close":
        break
    began = time.monotonic_ns()
    if call["op"] == "acquire":
        time.sleep(float(sys.argv[1]))
    ended = time.monotonic_ns()
    print(json.dumps({"id": call["id"], "outcome": "granted", "received": began, "began": began,
                      "ended": ended, "sent": ended}), flush=True)

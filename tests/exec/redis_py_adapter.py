"""An exec/lock adapter around redis-py's blocking Lock, for one client per instance."""

import json
import sys

import redis

hello = json.loads(sys.stdin.readline())
host, port = hello["server"]["hosts"][0].rsplit(":", 1)
server = redis.Redis(host=host, port=int(port))
names = [hello["prefix"] + key for key in hello["keys"]]
locks = {}


def perform(call):
    name = names[call["key"]]
    if call["op"] == "acquire":
        lock = locks.setdefault(name, server.lock(name, call["lease_ms"] / 1000, sleep=0.005))
        if not lock.acquire(blocking_timeout=call["wait_ms"] / 1000):
            return {"outcome": "refused", "why": "deadline"}
    elif call["op"] == "release":
        locks[name].release()
    else:
        server.delete(*names)
    return {"outcome": "granted"}


ready = {"ready": True, "version": f"redis-py {redis.__version__}", "features": ["lease"]}
print(json.dumps(ready), flush=True)
for request in map(json.loads, sys.stdin):
    if request["op"] == "close":
        break
    try:
        reply = perform(request)
    except redis.exceptions.LockError:
        reply = {"outcome": "refused", "why": "not_owner"}
    except redis.RedisError as error:
        reply = {"outcome": "doubt", "why": "lost", "error": str(error)}
    print(json.dumps({"id": request["id"], **reply}), flush=True)

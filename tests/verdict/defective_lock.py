"""An exec/lock adapter for Redis with one defect, named by its argument.

none   no defect
leak   the key has no expiry, and a release reports success without deleting it
doubt  every release succeeds but is reported as in doubt
token  the first release is lost and in doubt; the owner's next acquire returns its old token
crash  the program exits at its first release
"""
import json
import socket
import sys

ACQUIRE = """
if redis.call('HSETNX', KEYS[1], 'owner', ARGV[1]) == 1 then
  return redis.call('HINCRBY', KEYS[1], 'token', 1)
end
local resumes = ARGV[2] == 'token' and redis.call('HGET', KEYS[1], 'owner') == ARGV[1]
return resumes and tonumber(redis.call('HGET', KEYS[1], 'token')) or 0"""

defect = sys.argv[1]
hello = json.loads(sys.stdin.readline())
host, port = hello["server"]["hosts"][0].rsplit(":", 1)
server = socket.create_connection((host, int(port))).makefile("rw", newline="")
names = [hello["prefix"] + key for key in hello["keys"]]
releases = 0


def redis(*words):
    server.write(f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words))
    server.flush()
    return int(server.readline()[1:])


print(json.dumps({"ready": True, "version": defect, "features": ["lease"]}), flush=True)
for call in map(json.loads, sys.stdin):
    reply = {"outcome": "granted"}
    if call["op"] == "close" or (call["op"] == "release" and defect == "crash"):
        break
    if call["op"] == "wipe":
        redis("DEL", *names)
    elif call["op"] == "acquire":
        owner = f"{hello['instance']}:{call['client']}"
        token = redis("EVAL", ACQUIRE, "1", names[call["key"]], owner, defect)
        reply = {**reply, "token": token} if token else {"outcome": "refused", "why": "busy"}
    else:
        releases += 1
        lost = defect == "token" and releases == 1
        if defect != "leak" and not lost:
            redis("HDEL", names[call["key"]], "owner")
        if defect == "doubt" or lost:
            reply = {"outcome": "doubt", "why": "lost"}
    print(json.dumps({"id": call["id"], **reply}), flush=True)

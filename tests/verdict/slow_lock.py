"""A correct Redis lock with one cause of slowness at a time: --set options.cause=NAME.

options.size sets the size of its pool.
"""
import itertools
import logging
import random
import socket
import threading
import time
import uuid

import lockmark

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end " \
          "return 0"


class SlowLock(lockmark.Adapter):
    def connect(self, setup):
        self.address, self.local = (setup.host, setup.port), threading.local()
        self.cause = setup.options.get("cause", "none")
        size = int(setup.options.get("size", "4"))
        self.pool = threading.Semaphore(size)
        self.connections = [socket.create_connection(self.address)
                            for _ in range(size if self.cause == "nested_pool" else 0)]
        self.stripes = [threading.Lock() for _ in range(size)]
        self.acquires, self.leaked = itertools.count(1), []

    def redis(self, *words):
        if not hasattr(self.local, "socket"):
            self.local.socket = socket.create_connection(self.address)
        body = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
        self.local.socket.sendall(f"*{len(words)}\r\n{body}".encode())
        return self.local.socket.recv(200)

    def local_lock(self, call):
        if self.cause == "stripes":
            return self.stripes[hash(call.name) % len(self.stripes)]
        return self.pool if self.cause == "pool" else None

    def misbehave(self, number):
        if self.cause == "slow_request":
            self.redis("BLPOP", "nothing", "0.05")
        elif self.cause == "slow_code":
            time.sleep(0.05)
        elif self.cause == "random_delays" and random.random() < 0.3:
            time.sleep(random.uniform(0, 0.05))
        elif self.cause == "leak" and number % 20 == 0:
            self.leaked.append(socket.create_connection(self.address))
        elif self.cause == "nested_pool" and number > 20:
            with self.pool:
                time.sleep(0.2)
                with self.pool:
                    pass

    def acquire(self, call):
        number = next(self.acquires)
        if self.cause == "logs_errors" and number % 5 == 0:
            logging.error("no slot is free for %s, raise slotCount", call.name)  # noqa: LOG015
            return None
        self.misbehave(number)
        if local_lock := self.local_lock(call):
            local_lock.acquire()
        owner, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        lease_ms = str(round(call.lease * 1000))
        while self.redis("SET", call.name, owner, "PX", lease_ms, "NX") != b"+OK\r\n":
            if time.monotonic() > deadline and self.cause != "ignores_timeout":
                return None
            time.sleep(0.5 if self.cause == "polls_rarely" else 0.001)
        return owner

    def release(self, owner, call):
        if self.cause == "slow_release":
            time.sleep(0.05)
        if self.cause == "lazy_release":
            threading.Timer(0.1, self.redis, ("EVAL", RELEASE, "1", call.name, owner)).start()
            return True
        released = self.redis("EVAL", RELEASE, "1", call.name, owner) == b":1\r\n"
        if local_lock := self.local_lock(call):
            local_lock.release()
        return released


lockmark.run(SlowLock())

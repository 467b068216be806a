"""A ZooKeeper server that answers a write only when another request arrives (ZOOKEEPER-4537)."""
import contextlib
import socket
import struct
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main, with_hosts

CREATE_OPERATIONS = (1, 15, 19)  # create, create2 and createContainer


class StallingProxy:
    """Holds back the first request that creates a node, until its client sends another one."""

    def __init__(self, port):
        self.was_woken = False
        self._has_stalled = False
        self._port = port
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                threading.Thread(target=self._serve, args=(client,), daemon=True).start()

    def _serve(self, client):
        with (contextlib.suppress(OSError), client,
              socket.create_connection(("127.0.0.1", self._port)) as server):
            threading.Thread(target=self._pass_replies, args=(server, client), daemon=True).start()
            while data := client.recv(65536):
                server.sendall(data + self._next_request_if_stalled(client, data))

    def _next_request_if_stalled(self, client, data):
        # A request starts with its length, number and operation. The length may arrive earlier.
        starts = [at for at in (4, 8) if len(data) >= at + 4]
        is_create = any(struct.unpack_from(">i", data, at)[0] in CREATE_OPERATIONS for at in starts)
        if self._has_stalled or not is_create or b"/lockmark" not in data:
            return b""
        self._has_stalled = True
        following = client.recv(65536)
        self.was_woken = bool(following)
        return following

    @staticmethod
    def _pass_replies(server, client):
        with contextlib.suppress(OSError):
            while data := server.recv(65536):
                client.sendall(data)
            client.shutdown(socket.SHUT_WR)


class Quick(Case):
    def test_the_set_up_wakes_a_server_that_sits_on_a_write(self):
        servers = self.enterContext(Servers("zookeeper"))
        proxy = self.enterContext(contextlib.closing(StallingProxy(servers.port)))
        done = self.call("run", "small.yaml", "--lock", "zookeeper/sequential", "--out", "out",
                         "--on", with_hosts(servers.url, proxy.address))
        self.assert_passed_or_noisy(done)
        self.assertTrue(proxy.was_woken)
        self.assertGreater(self.runs("out")[0]["counts"]["granted"], 0)


if __name__ == "__main__":
    main()

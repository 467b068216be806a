"""A Redis client (RESP2)."""

from network import Connection, ErrorReply


class Redis(Connection):
    def log_in(self, setup, limit):
        if setup.password:
            self.request(limit, "AUTH", setup.user or "default", setup.password)

    def request(self, limit, *words):
        encoded = [str(word).encode() for word in words]
        parts = [b"$%d\r\n%s\r\n" % (len(word), word) for word in encoded]
        self.send(b"*%d\r\n" % len(parts) + b"".join(parts), limit)
        return self.reply(limit)

    def reply(self, limit):
        line = self.read_line(limit)
        kind, text = line[:1], line[1:].decode()
        if kind == b"-":
            raise ErrorReply(text)
        if kind == b"+":
            return text
        number = int(text)
        if kind == b":":
            return number
        if number < 0:
            return None
        if kind == b"$":
            return self.read(number + 2, limit)[:-2].decode()
        return [self.reply(limit) for _ in range(number)]

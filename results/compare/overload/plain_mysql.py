"""GET_LOCK or FOR UPDATE (options.kind), with one connection per client. The server ends waits."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import lockmark
import pymysql

STATEMENT_TIMEOUTS = (1969, 3024)  # MariaDB, MySQL


class PlainMysql(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.uses_row = setup.options["kind"] == "for_update"
        self.table = f"lockmark_{setup.run}_plain"
        self.links = [
            pymysql.connect(host=setup.host, port=setup.port, user=setup.user,
                            password=setup.password, database=setup.path, ssl_disabled=True)
            for _ in range(max(setup.clients, 1))
        ]
        self.is_mariadb = "MariaDB" in self.links[0].get_server_info()
        if setup.instance == "prepare":
            self.query(0, f"CREATE TABLE {self.table} (id int PRIMARY KEY) SELECT 1 AS id")

    def query(self, client: int, sql: str, *values: object) -> bool:
        with self.links[client].cursor() as cursor:
            cursor.execute(sql, values)
            return bool(cursor.fetchone() == (1,))

    def acquire(self, call: lockmark.Call) -> bool:
        # Most lock timeouts are whole seconds, so a statement timeout ends the wait.
        wait_ms = max(round(call.wait * 1000), 1)
        select = (f"SET STATEMENT max_statement_time={wait_ms / 1000} FOR SELECT"
                  if self.is_mariadb else f"SELECT /*+ MAX_EXECUTION_TIME({wait_ms}) */")
        try:
            if not self.uses_row:
                return self.query(call.client, f"{select} GET_LOCK(%s, 60)", call.name)
            return self.query(call.client, f"{select} 1 FROM {self.table} WHERE id=1 FOR UPDATE")
        except pymysql.OperationalError as error:
            if error.args[0] not in STATEMENT_TIMEOUTS:
                raise
        self.release(None, call)  # the timeout may have coincided with a grant
        return False

    def release(self, _handle: object, call: lockmark.Call) -> bool:
        if not self.uses_row:
            return self.query(call.client, "SELECT RELEASE_LOCK(%s)", call.name)
        self.query(call.client, "COMMIT")
        return True

    def wipe(self, _names: list[str]) -> None:
        self.query(0, f"DROP TABLE IF EXISTS {self.table}")


lockmark.run(PlainMysql())

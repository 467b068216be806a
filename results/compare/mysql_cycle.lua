-- For mysql.sh: the statements of mysql/get_lock as a sysbench test. Each thread has its own lock.
local connection, acquire, release

function thread_init(thread)
  connection = sysbench.sql.driver():connect()
  local name = "'sysbench_00000000000000000000_k" .. thread .. "'"
  acquire = "SELECT GET_LOCK(" .. name .. ", /*M! 0.999999 + 0 * */ 1), @@global.read_only"
  release = "SELECT RELEASE_LOCK(" .. name .. ")"
end

function event()
  assert(connection:query_row(acquire) == "1", "the lock was not granted")
  assert(connection:query_row(release) == "1", "the lock was not released")
end

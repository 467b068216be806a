// Parses the client/server protocol of MySQL and MariaDB.
//
// A command has the sequence id 0 and its response starts with 1. The reply to a query with a
// result set is the first row, or the terminator if there are no rows. If an error follows, the
// reply's text is that error.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/sql.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/mysql/backend.hpp"
#include "drivers/mysql/framing/mysql_compression.hpp"
#include "drivers/mysql/framing/mysql_response.hpp"
#include "drivers/mysql/framing/mysql_values.hpp"
#include "harness/base/byte_writer.hpp"

namespace lockmark::framing {
namespace {

enum class mysql_command : std::uint8_t {
  quit = 0x01,
  query = 0x03,
  prepare = 0x16,
  execute = 0x17,
  send_long_data = 0x18,
  close = 0x19,
  fetch = 0x1c,
  bulk_execute = 0xfa,  // MariaDB
};

constexpr std::uint64_t mysql_zlib = 1U << 5;
constexpr std::uint64_t mysql_protocol_41 = 1U << 9;
constexpr std::uint64_t mysql_tls = 1U << 11;
constexpr std::uint64_t mysql_deprecate_eof = 1U << 24;
constexpr std::uint64_t mysql_zstd = 1U << 26;
constexpr std::uint64_t mysql_query_attributes = 1U << 27;
constexpr std::uint64_t mysql_last_statement = 0xffffffffU;  // MariaDB: the one just prepared

struct mysql_statement {
  sql_statement sql{};
  std::uint64_t parameters = 0;  // estimated from the text until the server reports it
  bool has_long_data = false;
  bool server_lacks_types = false;  // an execution was replaced, which may have declared them
  std::string declared_types{};     // of the parameters, as the client last sent them
  mysql_types parameter_types{};
  mysql_types column_types{};  // MariaDB omits column definitions that it has sent before
};

// A command and the progress of its response.
struct mysql_call {
  mysql_command command = mysql_command::query;
  std::uint64_t exchange = 0;
  std::shared_ptr<mysql_statement> statement{};  // null for a background command
  bool can_fail = true;
  std::string error{};        // replaces the response
  std::string final_error{};  // the text of the error that ends the response
  bool started = false;
  std::uint64_t columns = 0;
  std::uint64_t skipped_definitions = 0;  // of parameters, still to come
  std::uint64_t definitions = 0;          // of columns, still to come
  bool expects_eof = false;               // between the definitions and the rows
};

std::string mysql_encode(std::uint8_t sequence, const std::string& packet) {
  return little_endian(packet.size(), 3) + little_endian(sequence, 1) + packet;
}

struct mysql_transient_error {
  std::string_view name;
  std::uint64_t code;
  std::string_view state;
  std::string_view text;
};

constexpr std::size_t mysql_interrupted = 0;
constexpr std::size_t mysql_deadlock = 2;  // the only one that rolls the transaction back
constexpr auto mysql_errors = std::to_array<mysql_transient_error>({
    {"1317", 1317, "70100", "Query execution was interrupted"},
    {"1205", 1205, "HY000", "Lock wait timeout exceeded; try restarting transaction"},
    {"1213", 1213, "40001", "Deadlock found when trying to get lock; try restarting transaction"},
});

std::string mysql_error(const mysql_transient_error& error) {
  return '\xff' + little_endian(error.code, 2) + fmt::format("#{}{}", error.state, error.text);
}

// Statements that a real server does not interrupt. If they failed, pipelined statements would run
// in the wrong transaction.
bool only_controls_transaction(const sql_statement& sql) {
  if (sql.has_more) return false;
  if (sql.control == sql_control::begin || sql.control == sql_control::rollback) return true;
  return sql.name.starts_with("SET ") &&
         upper_case(sql.text).find("AUTOCOMMIT") != std::string::npos;
}

// GET_LOCK does not count as a conflict: it returns 0 at a timeout, and its deadlocks leave the
// transaction open.
bool can_fail_with(const mysql_call& call, std::size_t error) {
  if (!call.can_fail) return false;
  const sql_statement& sql = call.statement->sql;
  const bool prepares = call.command == mysql_command::prepare;
  if (error == mysql_interrupted) return prepares || !only_controls_transaction(sql);
  if (prepares || call.command == mysql_command::fetch) return false;
  if (sql.control == sql_control::commit) return error == mysql_deadlock;
  // LOCK TABLES and DDL commit the transaction before they wait, which no substitute does.
  return sql.conflict == sql_conflict::rows;
}

std::string mysql_error_text(std::string_view packet, bool secret) {
  byte_reader in{packet.substr(1)};
  std::string text = fmt::format("ERROR {}", in.little_endian(2));
  if (in.rest().starts_with('#')) in.take(6);  // SQLSTATE
  if (!secret) append_item(text, in.rest());
  return text;
}

class mysql_parser final : public compressible_parser {
 public:
  bool is_compressed() const override { return logged_in_ && (capabilities_ & mysql_zlib) != 0; }

  parsed client_message(std::string_view input, wire_message& message) override {
    if (pending_.size() >= max_pending_requests) return unparsable;
    parsed result = mysql_packet(input);
    if (result.size == 0) return result;
    byte_reader in{input.substr(mysql_header_size, result.size - mysql_header_size)};
    if (!std::exchange(login_sent_, true)) {
      const std::uint64_t requested = in.little_endian(4);
      if ((requested & mysql_protocol_41) == 0) return unparsable;
      capabilities_ &= requested;
      result.then_opaque = (requested & mysql_tls) != 0;
    } else if (input[3] == 0 && !in.empty()) {
      add_command(in, message);
      result.is_replaced = !message.bytes.empty();
    }
    return result;
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    parsed result = mysql_packet(input);
    if (result.size == 0) return result;
    const std::string_view packet =
        input.substr(mysql_header_size, result.size - mysql_header_size);
    if (packet.empty()) return result;
    if (!std::exchange(greeted_, true)) return read_greeting(packet) ? result : unparsable;
    if (!logged_in_) {
      logged_in_ = packet[0] == 0;
      result.then_opaque = logged_in_ && !is_compressed() && (capabilities_ & mysql_zstd) != 0;
      return result;
    }
    // The sequence id also becomes 1 when it wraps around in a long response.
    const bool starts_response = input[3] == 1 && !wrapped_;
    if (starts_response && !start_response(input)) return incomplete;
    wrapped_ = input[3] == 0 && packet[0] != '\xfe' && packet[0] != '\xff';
    // After a request for a local file, the client's sequence ids can wrap around to 0.
    result.then_opaque = starts_response && packet[0] == '\xfb';
    if (!current_.error.empty()) {
      const std::string error = std::exchange(current_.error, {});
      current_.final_error = mysql_error_text(error, false);
      finish(message, "");
      return replaced(result, message, mysql_encode(1, error));
    }
    if (current_.statement) handle_response(packet, message);
    return result;
  }

  std::vector<std::string_view> errors() const override { return error_names(mysql_errors); }

  // Each substitute has a response of one packet.
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    mysql_call* const call = find_call(pending_, request);
    if (!call || !can_fail_with(*call, error)) return std::nullopt;
    mysql_statement& statement = *call->statement;
    const bool prepares = call->command == mysql_command::prepare;
    if (call->command == mysql_command::execute && statement.parameters > 0) {
      // A pipelined execution may rely on the types that this one declares.
      const auto relies_on_it = [&](const mysql_call& other) {
        return other.statement == call->statement && other.exchange > call->exchange;
      };
      if (std::any_of(pending_.begin(), pending_.end(), relies_on_it)) return std::nullopt;
      statement.server_lacks_types = true;
    }
    // A COMMIT that fails ends the transaction, as after a conflict in a Galera cluster.
    if (!prepares && statement.sql.control == sql_control::commit) error = mysql_deadlock;
    call->error = mysql_error(mysql_errors.at(error));
    if (error == mysql_deadlock) {
      const bool has_attributes = (capabilities_ & mysql_query_attributes) != 0;
      return mysql_encode(0, '\x03' + (has_attributes ? zeros(1) + '\x01' : "") + "ROLLBACK");
    }
    // Preparation must fail on the server too. Otherwise, MariaDB would apply a pipelined "execute
    // the last statement" to an earlier one. The other substitute resets statement 0, which never
    // exists.
    return mysql_encode(0, prepares ? "\x16the error injected by lockmark" : '\x1a' + zeros(4));
  }

 private:
  bool read_greeting(std::string_view packet) {
    byte_reader in{packet};
    const std::uint8_t version = in.byte();
    if (version != 10) return version == 0xff;  // an error such as "Too many connections"
    in.c_string();
    in.take(13);  // connection id, start of the challenge, filler
    const std::uint64_t low = in.little_endian(2);
    in.take(3);  // character set, status
    capabilities_ &= low | in.little_endian(2) << 16;
    return true;
  }

  std::shared_ptr<mysql_statement> find_statement(std::uint64_t id) const {
    if (id == mysql_last_statement && last_prepared_) return last_prepared_;
    const auto found = statements_.find(id);
    return found == statements_.end() ? std::make_shared<mysql_statement>() : found->second;
  }

  void add_command(byte_reader& in, wire_message& message) {
    const std::string_view packet = in.rest();
    mysql_call call{.command = static_cast<mysql_command>(in.byte())};
    std::string prefix;
    std::string parameters;
    switch (call.command) {
      case mysql_command::quit: return;
      case mysql_command::close: statements_.erase(in.little_endian(4)); return;
      case mysql_command::send_long_data:
        find_statement(in.little_endian(4))->has_long_data = true;
        return;
      case mysql_command::query:
        skip_query_attributes(in);
        call.statement = new_statement(in.rest());
        break;
      case mysql_command::prepare:
        prefix = "PREPARE ";
        call.statement = last_prepared_ = new_statement(in.rest());
        break;
      case mysql_command::execute:
        call.statement = find_statement(in.little_endian(4));
        call.can_fail = !call.statement->has_long_data;  // the server would keep that data
        message.bytes = restore_types(packet, *call.statement);
        parameters = read_parameters(in, *call.statement);
        break;
      case mysql_command::fetch: prefix = "FETCH "; [[fallthrough]];
      case mysql_command::bulk_execute: call.statement = find_statement(in.little_endian(4)); break;
    }
    if (call.command == mysql_command::bulk_execute) call.can_fail = false;
    if (call.statement && !call.statement->sql.name.empty()) {
      const sql_statement& sql = call.statement->sql;
      call.exchange = mark_request(message, prefix + sql.name, prefix + sql_text(sql, parameters));
    }
    pending_.push_back(std::move(call));
  }

  static std::shared_ptr<mysql_statement> new_statement(std::string_view sql) {
    auto statement = std::make_shared<mysql_statement>();
    statement->sql = summarize_sql(sql, sql_dialect::mysql);
    statement->parameters = static_cast<std::uint64_t>(std::count(sql.begin(), sql.end(), '?'));
    return statement;
  }

  void skip_query_attributes(byte_reader& in) const {
    if ((capabilities_ & mysql_query_attributes) == 0) return;
    const std::uint64_t count = mysql_integer(in);
    mysql_integer(in);  // the number of parameter sets, always 1
    mysql_types types;
    mysql_parameters(in, count, true, types);
  }

  // Clients declare parameter types only in the first execution. If that one was replaced, returns
  // the next one with the types added. Otherwise returns an empty string.
  std::string restore_types(std::string_view execution, mysql_statement& statement) const {
    if (statement.parameters == 0) return "";
    byte_reader in{execution};
    in.take(10);  // command, statement id, flags, iteration count
    const bool named = (capabilities_ & mysql_query_attributes) != 0;
    const std::uint64_t count = named ? mysql_integer(in) : statement.parameters;
    in.take((count + 7) / 8);  // null bitmap
    const std::string_view head = execution.substr(0, execution.size() - in.rest().size());
    const bool declares_types = in.byte() != 0;
    const std::string_view tail = in.rest();
    const bool is_needed = std::exchange(statement.server_lacks_types, false);
    if (declares_types) {
      for (std::uint64_t i = 0; i < count && in.ok(); ++i) {
        in.take(2);
        if (named) in.take(mysql_integer(in));
      }
      statement.declared_types = tail.substr(0, tail.size() - in.rest().size());
    }
    if (declares_types || !is_needed || statement.declared_types.empty()) return "";
    return mysql_encode(0, fmt::format("{}\x01{}{}", head, statement.declared_types, tail));
  }

  std::string read_parameters(byte_reader& in, mysql_statement& statement) const {
    in.take(5);  // flags, iteration count
    const bool has_long_data = std::exchange(statement.has_long_data, false);
    if (statement.parameters == 0) return "";
    const bool named = (capabilities_ & mysql_query_attributes) != 0;
    const std::uint64_t count = named ? mysql_integer(in) : statement.parameters;
    const std::string values = mysql_parameters(in, count, named, statement.parameter_types);
    return has_long_data ? "" : values;  // values that were sent separately are missing here
  }

  // Returns false, and has no effect, if more input is needed.
  bool start_response(std::string_view input) {
    if (pending_.empty()) {
      current_ = {};
      return true;
    }
    mysql_call& call = pending_.front();
    if (call.command == mysql_command::query || call.command == mysql_command::execute) {
      const auto error = scanner_.find_error(input, (capabilities_ & mysql_deprecate_eof) == 0);
      if (!error) return false;
      if (!error->empty()) call.final_error = mysql_error_text(*error, call.statement->sql.secret);
    }
    current_ = std::move(call);
    pending_.pop_front();
    return true;
  }

  void handle_response(std::string_view packet, wire_message& message) {
    mysql_statement& statement = *current_.statement;
    if (packet.starts_with("\xff\xff\xff")) return;  // a MariaDB progress report
    if (packet[0] == '\xff') {
      finish(message, mysql_error_text(packet, statement.sql.secret));
    } else if (!std::exchange(current_.started, true)) {
      handle_first_packet(packet, message);
    } else if (current_.skipped_definitions > 0) {
      --current_.skipped_definitions;
    } else if (current_.definitions > 0) {
      --current_.definitions;
      add_mysql_column(packet, statement.column_types);
    } else if (std::exchange(current_.expects_eof, false)) {
      byte_reader in{packet};
      in.take(3);
      if ((in.little_endian(2) & mysql_cursor_exists) != 0) finish(message, "cursor opened");
    } else if (packet[0] == '\xfe') {
      finish(message, "no rows");
    } else {
      std::string row = current_.command == mysql_command::query
                            ? mysql_text_row(packet)
                            : mysql_binary_row(packet, current_.columns, statement.column_types);
      finish(message, sql_row_text(std::move(row), statement.sql.secret));
    }
  }

  void handle_first_packet(std::string_view packet, wire_message& message) {
    mysql_statement& statement = *current_.statement;
    const bool sends_eof = (capabilities_ & mysql_deprecate_eof) == 0;
    byte_reader in{packet};
    const std::uint64_t columns = mysql_integer(in);
    if (current_.command == mysql_command::prepare) {
      const std::uint64_t id = in.little_endian(4);
      if (statements_.size() < max_statements) statements_[id] = current_.statement;
      current_.definitions = in.little_endian(2);
      statement.parameters = in.little_endian(2);
      current_.skipped_definitions = statement.parameters;
      if (sends_eof && statement.parameters > 0) ++current_.skipped_definitions;
      mark_reply(message, current_.exchange, "OK");
    } else if (current_.command == mysql_command::fetch || packet[0] == '\xfb') {
      finish(message, "OK");
    } else if (columns == 0) {
      finish(message, fmt::format("OK, {} affected", mysql_integer(in)));
    } else {
      // If metadata is optional, another byte reports whether it follows.
      const bool has_definitions = in.empty() || in.byte() != 0;
      if (has_definitions) statement.column_types.clear();
      current_.columns = columns;
      current_.definitions = has_definitions ? columns : 0;
      current_.expects_eof = sends_eof;
    }
  }

  // The rest of the response, including further result sets, is background.
  void finish(wire_message& message, std::string text) {
    if (!current_.final_error.empty()) text = current_.final_error;
    mark_reply(message, current_.exchange, std::move(text));
    current_.statement.reset();
  }

  bool greeted_ = false;
  bool login_sent_ = false;
  bool logged_in_ = false;
  bool wrapped_ = false;  // the previous server packet had the id 0 and did not end a response
  std::uint64_t capabilities_ = ~std::uint64_t{0};  // those that both sides have
  std::deque<mysql_call> pending_;
  mysql_call current_;
  mysql_response_scanner scanner_;
  std::map<std::uint64_t, std::shared_ptr<mysql_statement>> statements_;
  std::shared_ptr<mysql_statement> last_prepared_;
};

}  // namespace

std::unique_ptr<parser> make_mysql_parser() {
  return with_mysql_compression(std::make_unique<mysql_parser>());
}

}  // namespace lockmark::framing

// Parses version 3 of the PostgreSQL frontend/backend protocol.
//
// The server executes an Execute message without waiting for Sync, so the messages of an extended
// query are kept together as one request. The reply is the first row, command tag or error. If an
// error follows the first result, the reply's text is that error.
#include <array>
#include <deque>
#include <map>

#include "drivers/framing/parser.hpp"
#include "drivers/framing/sql.hpp"
#include "drivers/framing/text.hpp"
#include "drivers/postgres/backend.hpp"
#include "drivers/postgres/framing/postgres_values.hpp"
#include "harness/base/byte_reader.hpp"
#include "harness/base/byte_writer.hpp"

namespace lockmark::framing {
namespace {

constexpr std::uint64_t pg_cancel_request = 80877102;
constexpr std::uint64_t pg_ssl_request = 80877103;
constexpr std::uint64_t pg_gss_request = 80877104;
constexpr std::size_t pg_header_size = 5;

// The message at offset `at`. The size in the result counts from the start of `input`.
parsed pg_message(std::string_view input, std::size_t at) {
  if (at < input.size() && !is_word_character(input[at])) return unparsable;
  if (input.size() < at + pg_header_size) return incomplete;
  const std::uint64_t size = byte_reader{input.substr(at + 1)}.big_endian(4);
  return size < 4 ? unparsable : sized_message(input, at + 1 + size);
}

// Parse, Bind, Describe, Execute and Close, whose results the server sends only at Sync or Flush.
bool is_pg_extended(char type) {
  return std::string_view{"PBDEC"}.find(type) != std::string_view::npos;
}

// Whether this message from the server completes one of those.
bool completes_pg_step(char type) {
  return std::string_view{"123TnCIs"}.find(type) != std::string_view::npos;
}

std::string pg_error_text(byte_reader& in, bool secret) {
  std::string text = "ERROR";
  while (const std::uint8_t field = in.byte()) {
    const std::string_view value = in.c_string();
    if (field == 'C' || (field == 'M' && !secret)) append_item(text, value);
  }
  return text;
}

std::string pg_encode(char type, const std::string& body) {
  return type + big_endian(body.size() + 4, 4) + body;
}

struct pg_transient_error {
  std::string_view name;
  std::string_view text;
};

constexpr std::size_t pg_statement_timeout = 0;
constexpr std::size_t pg_serialization_failure = 1;
constexpr auto pg_errors = std::to_array<pg_transient_error>({
    {"57014", "canceling statement due to statement timeout"},
    {"40001", "could not serialize access due to read/write dependencies among transactions"},
    {"40p01", "deadlock detected"},
    {"55p03", "canceling statement due to lock timeout"},
});

std::string pg_error_response(const pg_transient_error& error) {
  const std::string end = zeros(1);
  return pg_encode('E', "SERROR" + end + "VERROR" + end + 'C' + upper_case(error.name) + end + 'M' +
                            std::string{error.text} + end + end);
}

// The isolation level is not tracked, because the server's default can be SERIALIZABLE.
bool pg_can_raise(const sql_statement& statement, std::size_t error) {
  if (error == pg_statement_timeout)
    return statement.control != sql_control::begin || statement.has_more;
  if (error != pg_serialization_failure) return statement.conflict != sql_conflict::none;
  return statement.conflict == sql_conflict::rows || statement.control == sql_control::commit;
}

// Prepared statements or portals, by name.
class pg_statements {
 public:
  void set(std::string_view name, sql_statement statement) {
    erase(name);
    if (known_.size() < max_statements || name.empty()) known_[key(name)] = std::move(statement);
  }
  void erase(std::string_view name) { known_.erase(key(name)); }
  sql_statement get(std::string_view name) const {
    const auto found = known_.find(key(name));
    return found == known_.end() ? sql_statement{} : found->second;
  }

 private:
  // The server also uses only this prefix.
  static std::string key(std::string_view name) { return std::string{name.substr(0, 63)}; }

  std::map<std::string, sql_statement> known_;
};

// The message of a request at which an injected error occurs: the first that executes a statement
// that can raise it. A statement timeout can also occur at the first Parse.
struct pg_failure_point {
  char type = 0;  // 0 if there is none
  std::size_t offset = 0;
  sql_control control = sql_control::none;
};

// A simple query, or the messages of an extended query.
struct pg_request {
  std::uint64_t exchange = 0;
  std::size_t steps = 0;  // extended messages that the server has not completed
  bool ends_with_ready = true;
  bool secret = false;
  bool skip_begin = false;  // the result of BEGIN is not the interesting one
  std::array<pg_failure_point, pg_errors.size()> failure_points{};
  const pg_transient_error* injected = nullptr;
  bool rolls_back = false;  // the substitute ends with an extra ROLLBACK query
  bool is_muted = false;    // that query is running
};

// Finds the end of the response to a request, and resumes after incomplete input.
class pg_lookahead {
 public:
  // Returns the message that decides the outcome: an error ('E'), the start of COPY FROM ('G'), or
  // anything else, possibly empty, for success. Returns nothing if more input is needed.
  std::optional<std::string_view> ending(std::string_view input, const pg_request& request) {
    std::string_view last;
    while (offset_ < max_lookahead) {
      const parsed next = pg_message(input, offset_);
      if (next.then_opaque) break;
      if (next.size == 0) return std::nullopt;
      last = input.substr(offset_, next.size - offset_);
      offset_ = next.size;
      if (std::string_view{"EZGW"}.find(last[0]) != std::string_view::npos) break;
      if (!request.ends_with_ready && completes_pg_step(last[0]) && ++steps_ >= request.steps)
        break;
    }
    offset_ = steps_ = 0;
    return last;
  }

 private:
  std::size_t offset_ = 0;
  std::size_t steps_ = 0;
};

struct pg_description {
  std::string name{};
  std::string text{};
  std::string prepared_name{};  // used if nothing is executed
  std::string prepared_text{};
  pg_failure_point first_parse{};
  bool executes = false;
  std::size_t offset = 0;  // of the message that is being read
};

class postgres_parser final : public parser {
 public:
  parsed client_message(std::string_view input, wire_message& message) override {
    if (!started_) return startup_message(input);
    if (pending_.size() >= max_pending_requests) return unparsable;
    for (;;) {
      const parsed result = pg_message(input, scanned_);
      if (result.size == 0) return result;
      const char type = input[scanned_];
      scanned_ = result.size;
      if (is_pg_extended(type)) continue;
      scanned_ = 0;
      add_request(input.substr(0, result.size), type, message);
      return result;
    }
  }

  parsed server_message(std::string_view input, wire_message& message) override {
    // The reply to SSLRequest and GSSENCRequest is one byte.
    if (negotiations_ > 0) {
      --negotiations_;
      return {.size = 1, .then_opaque = input[0] != 'N'};
    }
    parsed result = pg_message(input, 0);
    if (result.size == 0) return result;
    const char type = input[0];
    byte_reader in{input.substr(pg_header_size, result.size - pg_header_size)};
    if (type != 'A' && type != 'S' && !pending_.empty() && pending_.front().injected) {
      if (auto bytes = replace_response(type, message)) {
        return replaced(result, message, std::move(*bytes));
      }
    }
    if (type == 'A') {
      in.int32();  // process id
      std::string text = "NOTIFY";
      append_item(text, in.c_string());
      append_item(text, in.c_string());
      mark_push(message, std::move(text));
    } else if (type == 'Z') {
      is_aborted_ = in.byte() == 'E';
      finish_request(message);
    } else if (!pending_.empty() && !handle_result(input, in, message)) {
      return incomplete;
    }
    result.then_opaque = type == 'W';  // replication
    return result;
  }

  std::vector<std::string_view> errors() const override { return error_names(pg_errors); }

  // The server itself must raise an error, so that it aborts the transaction and skips to the next
  // Sync. The steps before the failure point still run, as they do before a real timeout.
  std::optional<std::string> fail(const wire_message& request, std::size_t error) override {
    pg_request* const sent = find_call(pending_, request);
    if (!sent || !can_fail(*sent, error)) return std::nullopt;
    const pg_failure_point& point = sent->failure_points.at(error);
    std::string bytes = request.bytes.substr(0, point.offset);
    if (point.type == 'Q') {
      const std::string begin = point.control == sql_control::begin ? "BEGIN; " : "";
      bytes += pg_encode('Q', begin + "SELECT 'error injected by lockmark'::integer" + zeros(1));
    } else {
      bytes += pg_encode('E', "error injected by lockmark" + zeros(5));  // an unknown portal
      bytes += sent->ends_with_ready ? pg_encode('S', "") : pg_encode('H', "");
    }
    // A COMMIT that fails ends the transaction.
    sent->rolls_back = point.control == sql_control::commit;
    sent->injected = &pg_errors.at(sent->rolls_back ? pg_serialization_failure : error);
    if (sent->rolls_back) bytes += pg_encode('Q', "ROLLBACK" + zeros(1));
    return bytes;
  }

 private:
  bool can_fail(const pg_request& request, std::size_t error) const {
    // In an aborted transaction, the server rejects a statement before it can conflict.
    if (error != pg_statement_timeout && is_aborted_ && &request == &pending_.front()) return false;
    const pg_failure_point& point = request.failure_points.at(error);
    if (point.type == 0 || point.control == sql_control::rollback) return false;
    return point.control != sql_control::commit || request.ends_with_ready;
  }

  // The bytes to pass on instead of a response to a substitute, if they differ.
  std::optional<std::string> replace_response(char type, wire_message& message) {
    pg_request& request = pending_.front();
    if (type == 'E' && request.exchange != 0) {
      std::string error = pg_error_response(*request.injected);
      byte_reader fields{std::string_view{error}.substr(pg_header_size)};
      mark_reply(message, request.exchange, pg_error_text(fields, false));
      return error;
    }
    if (type == 'Z') request.is_muted = std::exchange(request.rolls_back, false);
    if (request.is_muted && type != 'E') return "";
    return std::nullopt;
  }

  parsed startup_message(std::string_view input) {
    if (input.size() < 4) return incomplete;
    byte_reader in{input};
    const std::uint64_t size = in.big_endian(4);
    const parsed result = size < 8 ? unparsable : sized_message(input, size);
    if (result.size == 0) return result;
    const std::uint64_t code = in.big_endian(4);
    if (code == pg_ssl_request || code == pg_gss_request) {
      ++negotiations_;
    } else if (code >> 16 == 3) {
      started_ = true;
      pending_.emplace_back();  // the login ends with ReadyForQuery
    } else if (code != pg_cancel_request) {
      return unparsable;
    }
    return result;
  }

  void add_request(std::string_view bytes, char last_type, wire_message& message) {
    pg_request request{.ends_with_ready = last_type == 'S' || last_type == 'Q' || last_type == 'F'};
    pg_description about;
    for (byte_reader all{bytes}; !all.empty();) {
      about.offset = bytes.size() - all.rest().size();
      const auto type = static_cast<char>(all.byte());
      byte_reader in{all.take(all.big_endian(4) - 4)};
      if (is_pg_extended(type)) ++request.steps;
      read_request_part(type, in, request, about);
    }
    if (!about.executes) {
      about.name = about.prepared_name;
      about.text = about.prepared_text;
      request.failure_points[pg_statement_timeout] = about.first_parse;
    }
    // After an error in an extended query, the server would skip a simple one.
    for (pg_failure_point& point : request.failure_points) {
      if (point.type != 'Q' && last_type != 'S' && last_type != 'H') point = {};
    }
    // A Sync after a Flush commits the implicit transaction.
    if (last_type == 'S' && request.steps == 0) about.name = about.text = "Sync";
    if (last_type == 'F') about.name = about.text = "FunctionCall";
    if (!about.name.empty()) request.exchange = mark_request(message, about.name, about.text);
    if (request.ends_with_ready || request.steps > 0) pending_.push_back(request);
  }

  void read_request_part(char type, byte_reader& in, pg_request& request, pg_description& about) {
    if (type == 'P') {
      const std::string_view name = in.c_string();
      const sql_statement statement = summarize_sql(in.c_string(), sql_dialect::postgres);
      statements_.set(name, statement);
      request.secret |= statement.secret;
      if (statement.name.empty()) return;
      if (about.first_parse.type == 0) about.first_parse = {type, about.offset};
      about.prepared_name = "PREPARE " + statement.name;
      about.prepared_text = "PREPARE " + sql_text(statement);
    } else if (type == 'B') {
      const std::string_view portal = in.c_string();
      sql_statement statement = statements_.get(in.c_string());
      const std::string_view formats = in.take(2 * in.big_endian(2));
      statement.text = sql_text(statement, pg_values(in, formats));
      request.secret |= statement.secret;
      portals_.set(portal, std::move(statement));
    } else if (type == 'C') {
      pg_statements& closed = in.byte() == 'S' ? statements_ : portals_;
      closed.erase(in.c_string());
    } else if (type == 'E') {
      add_execution(type, portals_.get(in.c_string()), request, about);
    } else if (type == 'Q') {
      sql_statement statement = summarize_sql(in.c_string(), sql_dialect::postgres);
      statement.text = sql_text(statement);
      add_execution(type, statement, request, about);
    }
  }

  // Drivers send BEGIN together with the first statement, which then names the request.
  static void add_execution(char type, const sql_statement& statement, pg_request& request,
                            pg_description& about) {
    about.executes = true;
    request.secret |= statement.secret;
    if (statement.name.empty()) return;
    for (std::size_t error = 0; error < pg_errors.size(); ++error) {
      pg_failure_point& point = request.failure_points.at(error);
      if (point.type == 0 && pg_can_raise(statement, error)) {
        point = {type, about.offset, statement.control};
      }
    }
    if (about.name.starts_with("BEGIN ")) request.skip_begin = true;
    if (statement.control == sql_control::begin && statement.has_more) request.skip_begin = true;
    if (about.name.empty() || about.name.starts_with("BEGIN ")) about.name = statement.name;
    if (!about.text.empty()) about.text += "; ";
    about.text = shortened_sql(about.text + statement.text, max_text_size);
  }

  // Returns false, and has no effect, if more input is needed.
  bool handle_result(std::string_view input, byte_reader& in, wire_message& message) {
    pg_request& request = pending_.front();
    if (request.injected) return true;  // its reply is the injected error
    const char type = input[0];
    const bool is_skipped = request.skip_begin && in.rest().starts_with("BEGIN");
    if (request.exchange != 0 && (type == 'D' || (type == 'C' && !is_skipped))) {
      const std::optional<std::string_view> ending = ahead_.ending(input, request);
      if (!ending) return false;
      if (ending->starts_with('E')) {
        byte_reader fields{ending->substr(pg_header_size)};
        mark_reply(message, request.exchange, pg_error_text(fields, request.secret));
      } else if (!ending->starts_with('G')) {  // the result of COPY comes after the client's data
        mark_reply(message, request.exchange,
                   type == 'C' ? printable(in.c_string())
                               : sql_row_text('(' + pg_values(in) + ')', request.secret));
      }
    } else if (type == 'E') {
      mark_reply(message, request.exchange, pg_error_text(in, request.secret));
    } else if (type == 'W') {
      mark_reply(message, request.exchange, "COPY");
    }
    // During COPY FROM, the server ignores the request's Sync. The client sends another one.
    if (type == 'G' && request.steps > 0) request.ends_with_ready = false;
    if (completes_pg_step(type) && request.steps > 0) --request.steps;
    // There is no ReadyForQuery after Flush, so the request ends with its last step.
    if (!request.ends_with_ready && request.steps == 0) {
      mark_reply(message, request.exchange, "OK");
      pending_.pop_front();
    }
    return true;
  }

  // After an error, the server skips requests until the next Sync.
  void finish_request(wire_message& message) {
    while (!pending_.empty() && !pending_.front().ends_with_ready) pending_.pop_front();
    if (pending_.empty()) return;
    mark_reply(message, pending_.front().exchange, "OK");
    pending_.pop_front();
  }

  bool started_ = false;
  bool is_aborted_ = false;
  std::size_t negotiations_ = 0;  // encryption requests without a reply
  std::size_t scanned_ = 0;       // bytes of complete messages in the current extended query
  pg_lookahead ahead_;
  std::deque<pg_request> pending_;
  pg_statements statements_;
  pg_statements portals_;
};

}  // namespace

std::unique_ptr<parser> make_postgres_parser() {
  return std::make_unique<postgres_parser>();
}

}  // namespace lockmark::framing

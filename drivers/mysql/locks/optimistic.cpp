// mysql/optimistic_version and mysql/optimistic_update_time: no lock; a commit succeeds if the
// row's mark, its version or its time, is still the one read.
//
// optimistic_version
// acquire   SELECT version, value FROM lockmark_<run>_optimistic_version WHERE name='<key>'
// release   UPDATE ... SET version=version+1, value=<read>+1 WHERE name='<key>' AND version=<read>
//
// optimistic_update_time
// acquire   SELECT update_time, value FROM lockmark_<run>_optimistic_update_time WHERE name='<key>'
// release   UPDATE ... SET value=<read>+1, update_time=CURRENT_TIMESTAMP(6)
//           WHERE name='<key>' AND update_time='<read>'
//
// With `first=insert`, optimistic_version does not rest on a row that is there: it begins with
// acquire   INSERT INTO lockmark_<run>_optimistic_version (name) VALUES ('<key>')
// which succeeds once for each key, and as a duplicate ever after, and then reads.
//
// One row changed: committed. None: another client was first. `value` is the data that the commits
// protect: a count of them, which each client computes itself. A commit that overwrites another
// makes it too small. Autocommit is on.
//
// A time is only as good a mark as its resolution: with precision=0, the second of two commits
// within one second goes unnoticed and overwrites the first. With microseconds it works as long as
// the server's clock is not set back.
#include <fmt/core.h>

#include <map>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/locks/table_driver.hpp"
#include "drivers/mysql/mysql.hpp"
#include "drivers/sql/options.hpp"
#include "harness/base/words.hpp"

namespace lockmark::mysql {
namespace {

// The column that moves with every commit, and the statements that use it.
struct mark {
  std::string_view column;
  std::string more;             // selected after `column` and `value`
  std::size_t cells;            // selected in all
  std::size_t token;            // the cell that is the grant's token
  std::string_view set_before;  // of `value` in the UPDATE
  std::string set_after;
  std::string (*as_read)(const row& said);  // as a literal for the UPDATE
  std::string_view reading;                 // for errors
  std::string_view committing;
  bool has_stock = false;  // the last cell is `sold`
};

std::string version_in(const row& said) {
  return std::to_string(said.number(0));
}

std::string time_in(const row& said) {
  const std::string_view text = said.text(0);
  constexpr std::size_t longest = std::string_view{"2026-11-22 18:10:58.123456"}.size();
  if (text.empty() || text.size() > longest ||
      text.find_first_not_of("0123456789-: .") != text.npos) {
    said.refuse(0, "a timestamp");
  }
  return fmt::format("'{}'", text);
}

mark version_mark() {
  return {.column = "version",
          .more = "",
          .cells = 2,
          .token = 0,
          .set_before = "version=version+1, ",
          .set_after = "",
          .as_read = version_in,
          .reading = "read the row's version",
          .committing = "update the row's version"};
}

// The token is the time in microseconds.
mark time_mark(std::string_view precision) {
  return {.column = "update_time",
          .more = ", CAST(UNIX_TIMESTAMP(update_time)*1000000 AS UNSIGNED)",
          .cells = 3,
          .token = 2,
          .set_before = "",
          .set_after = fmt::format(", update_time=CURRENT_TIMESTAMP({})", precision),
          .as_read = time_in,
          .reading = "read the row's timestamp",
          .committing = "update the row's timestamp"};
}

class optimistic_session final : public table_session, public row_session {
 public:
  // `inserts`: there may be no row yet.
  optimistic_session(const opening& o, mark by, bool inserts)
      : table_session(o), by_(std::move(by)), inserts_(inserts), readings_(o.who.clients) {}

  task<outcome<grant>> acquire(request r) override;
  task<outcome<nothing>> release(request r) override;

  row_session* rows() override { return this; }
  task<outcome<std::uint64_t>> read(const request& r) override {
    // A row that is sold out gets no release.
    std::erase_if(readings_[r.client], [&r](const auto& old) { return old.first != r.key; });
    co_return readings_[r.client].at(r.key).sold;
  }
  task<outcome<nothing>> write(const request& r, std::uint64_t sold, std::uint64_t) override {
    readings_[r.client].at(r.key).sale = fmt::format(", sold={}, commits=commits+1", sold);
    co_return nothing{};
  }

 private:
  struct reading {
    std::string marked;
    std::uint64_t value = 0;
    std::uint64_t sold = 0;
    std::string sale{};  // further assignments of the UPDATE
  };

  task<outcome<nothing>> insert(request r);

  const mark by_;
  const bool inserts_;
  std::vector<std::map<std::uint32_t, reading>> readings_;  // by client, by key: the last
};

// There is a row afterwards, whoever has inserted it; unanswered, nobody minds that there may be.
task<outcome<nothing>> optimistic_session::insert(request r) {
  std::string sql =
      fmt::format("INSERT INTO {} (name) VALUES ({})", rows_.name(), rows_.key(r.key));
  const outcome<answer> end = co_await ask(r, std::move(sql), "insert a key's row");
  if (end.in_doubt()) co_return refusal::unavailable;
  if (!end.done()) co_return end.without_value<nothing>();
  co_return nothing{};
}

// A read leaves nothing behind, so there is no doubt about one that was not answered.
task<outcome<grant>> optimistic_session::acquire(request r) {
  if (inserts_) {
    const outcome<nothing> there = co_await insert(r);
    if (!there.done()) co_return there.without_value<grant>();
    r = r.follow_up();
  }
  std::string sql = fmt::format("SELECT {}, value{} FROM {}{}", by_.column, by_.more, rows_.name(),
                                rows_.where(r.key));
  const outcome<answer> read = co_await ask(r, std::move(sql), by_.reading);
  if (read.in_doubt()) co_return refusal::unavailable;
  if (!read.done()) co_return read.without_value<grant>();
  read.value().expect_row();
  const row said = read.value().at(0, by_.cells);
  readings_[r.client][r.key] = reading{.marked = by_.as_read(said),
                                       .value = said.number(1),
                                       .sold = by_.has_stock ? said.number(by_.cells - 1) : 0};
  co_return grant{.token = said.number(by_.token)};
}

task<outcome<nothing>> optimistic_session::release(request r) {
  const auto read = readings_[r.client].extract(r.key);
  if (read.empty()) co_return refusal::not_owner;
  const reading& last = read.mapped();
  std::string sql = fmt::format("UPDATE {} SET {}value={}{}{}{} AND {}={}", rows_.name(),
                                by_.set_before, last.value + 1, last.sale, by_.set_after,
                                rows_.where(r.key), by_.column, last.marked);
  co_return co_await change(r, std::move(sql), by_.committing, refusal::conflict,
                            refusal::conflict);
}

std::unique_ptr<driver> make_optimistic(const driver_setup& setup, layout how, mark by) {
  how.columns += ", value BIGINT UNSIGNED NOT NULL DEFAULT 0";
  how.uses.updates = true;
  const bool inserts = !how.rows_first;
  if (setup.stock) {
    by.has_stock = true;
    by.more += ", sold";
    ++by.cells;
  }
  return std::make_unique<table_driver>(setup, with_stock(setup, std::move(how)), concerns{},
                                        [by = std::move(by), inserts](const opening& o) {
                                          return std::make_unique<optimistic_session>(o, by,
                                                                                      inserts);
                                        });
}

}  // namespace

lock_kind optimistic_version() {
  return {
      .name = "mysql/optimistic_version",
      .summary =
          "optimistic locking with an UPDATE that succeeds only if the row's version has not "
          "changed since it was read",
      .has = feature::optimistic,
      .promises = safety::transaction,
      .topologies = every_topology,
      .algorithm = "compare-and-set of a version column (JPA @Version)",
      .cost = {2, 2},
      .options =
          {{.name = "first",
            .values = "read, insert",
            .preset = "read",
            .help =
                "the first statement of each attempt. 'read' reads an existing row. 'insert' tries "
                "to insert the row, ignores a duplicate-key error, and then reads the row",
            .accepts = [](std::string_view v) { return is_one_of(v, "read insert"); }}},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        return make_optimistic(setup,
                               {.suffix = "optimistic_version",
                                .columns = ", version BIGINT UNSIGNED NOT NULL DEFAULT 0",
                                .rows_first = setup.options.at("first") == "read"},
                               version_mark());
      },
      .needs_rows = [](const option_values& options) { return options.at("first") == "read"; },
      .rows = row_place::own_table,
  };
}

lock_kind optimistic_update_time() {
  return {
      .name = "mysql/optimistic_update_time",
      .summary =
          "optimistic locking with an UPDATE that succeeds only if the row's timestamp has not "
          "changed since it was read. It loses updates if precision is 0",
      .has = feature::optimistic,
      .promises = safety::none,
      .topologies = every_topology,
      .algorithm = "compare-and-set of an update_time column",
      .cost = {2, 2},
      .options = {{.name = "precision",
                   .values = "6, 0",
                   .preset = "6",
                   .help = "the number of fractional-second digits in the timestamp. With 0, "
                           "updates within the same second can be lost",
                   .accepts = [](std::string_view v) { return is_one_of(v, "6 0"); }}},
      .make = [](const driver_setup& setup) -> std::unique_ptr<driver> {
        const std::string& precision = setup.options.at("precision");
        return make_optimistic(
            setup,
            {.suffix = "optimistic_update_time",
             .columns =
                 fmt::format(", update_time TIMESTAMP({0}) NOT NULL DEFAULT CURRENT_TIMESTAMP({0})",
                             precision)},
            time_mark(precision));
      },
      .needs_rows = [](const option_values&) { return true; },
      .rows = row_place::own_table,
  };
}

}  // namespace lockmark::mysql

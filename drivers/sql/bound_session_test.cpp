#include "drivers/sql/bound_session.hpp"

#include <gtest/gtest.h>

#include <string>

#include "drivers/sql/session.hpp"
#include "harness/base/async/scope.hpp"

namespace lockmark::sql {
namespace {

using namespace std::chrono_literals;

struct fake_answer {
  bool is_done = true;
  bool done() const { return is_done; }
};

// The log has each statement with the number of its connection: "lock@1 ".
struct fake_database {
  host_port address{"db", 1};
  std::string log;
  int logins = 0;
  int broken_up_to = 0;
  bool is_busy = false;
};

struct fake_link {
  fake_link(loop&, traffic&) {}
  const host_port& where() const { return database->address; }
  bool broken() const { return number == 0 || number <= database->broken_up_to; }
  void drop() { number = 0; }
  void quit() { drop(); }

  fake_database* database = nullptr;
  int number = 0;
};

struct fake_connector {
  using connection_type = fake_link;
  using statement_type = std::string;
  using answer_type = fake_answer;
  using pending_type = task<fake_answer>;

  const host_port& current_server() const { return database->address; }
  task<reached> connect(loop&, fake_link& link, time_point, login_kind) const {
    link.database = database;
    link.number = ++database->logins;
    co_return reached{};
  }
  static bool is_usable(fake_link& link) { return !link.broken(); }
  fake_connector for_other_statements() const { return *this; }
  static std::string select_one() { return "select"; }
  static task<fake_answer> execute(fake_link& link, std::string text, time_point) {
    link.database->log += text + '@' + std::to_string(link.number) + ' ';
    co_return fake_answer{text != "lock" || !link.database->is_busy};
  }
  static bool needs_reconnect(const fake_answer&) { return false; }
  static std::string explain_lost_hold(fake_link&) { return "lost"; }
  static traffic uncounted_traffic(const fake_link&) { return {}; }

  fake_database* database;
};

class fake_lock final : public basic_bound_session<basic_session<fake_connector, nothing>> {
 public:
  using basic_bound_session::basic_bound_session;

 private:
  outcome<nothing> judge_error(const fake_link&, const fake_answer&,
                               std::string_view) const override {
    return refusal::unavailable;
  }
  task<fake_answer> send_lock(const lock_call& call) override {
    return fake_connector::execute(call.link, "lock", {});
  }
  bool is_grant(lock_call&, const fake_answer&) override { return true; }
  task<outcome<grant>> recover(lock_call&, fake_answer&) override { co_return refusal::busy; }
  task<fake_answer> send_unlock(fake_link& c, const request&) override {
    return fake_connector::execute(c, "unlock", {});
  }
  outcome<nothing> judge_unlock(fake_link&, const fake_answer&) override { return nothing{}; }
};

template <class T>
task<void> name_outcome(task<outcome<T>> call, std::string_view& name) {
  const outcome<T> end = co_await std::move(call);
  name = end.done() ? "done" : name_of(end.why_refused());
}

class sql_bound_session : public testing::Test {
 protected:
  void open(hold_scope kind) {
    const instance who{.id = "i", .on_error = [this](std::string_view text) { errors += text; }};
    lock =
        std::make_unique<fake_lock>(fake_lock::opening_type{l, {&database}, no_table, who}, kind);
    run_to_end(l, lock->connect(l.now() + 60s));
  }
  std::string_view acquire(std::uint32_t key, bool joins = false) {
    return finish(lock->acquire({.key = key, .deadline = l.now() + 60s, .joins = joins}));
  }
  std::string_view release(std::uint32_t key) {
    return finish(lock->release({.key = key, .deadline = l.now() + 60s}));
  }
  std::string_view finish(auto call) {
    std::string_view name;
    run_to_end(l, name_outcome(std::move(call), name));
    return name;
  }

  real_clock clock;
  loop l{clock};
  fake_database database;
  nothing no_table;
  std::string errors;
  std::unique_ptr<fake_lock> lock;
};

TEST_F(sql_bound_session, the_server_counts_the_levels_of_a_session_lock) {
  open(hold_scope::session);
  for (int n = 0; n < 2; ++n) EXPECT_EQ(acquire(1), "done");
  for (int n = 0; n < 2; ++n) EXPECT_EQ(release(1), "done");
  EXPECT_EQ(release(1), "not owner");
  EXPECT_EQ(database.log, "lock@1 lock@1 unlock@1 unlock@1 ");
}

TEST_F(sql_bound_session, a_transaction_ends_with_its_last_release) {
  open(hold_scope::transaction);
  for (int n = 0; n < 2; ++n) EXPECT_EQ(acquire(1), "done");
  EXPECT_EQ(acquire(2, true), "done");
  for (int n = 0; n < 2; ++n) EXPECT_EQ(release(1), "done");
  EXPECT_EQ(database.log, "lock@1 lock@1 ");
  EXPECT_EQ(release(2), "done");
  EXPECT_EQ(database.log, "lock@1 lock@1 unlock@1 ");
}

TEST_F(sql_bound_session, unrelated_keys_get_separate_connections) {
  open(hold_scope::transaction);
  EXPECT_EQ(acquire(1), "done");
  EXPECT_EQ(acquire(2), "done");
  EXPECT_EQ(release(1), "done");
  EXPECT_EQ(acquire(3), "done");
  EXPECT_EQ(database.log, "lock@1 lock@2 unlock@1 lock@1 ");
}

TEST_F(sql_bound_session, a_busy_key_drops_the_earlier_keys_only_of_a_transaction) {
  for (const hold_scope kind : {hold_scope::session, hold_scope::transaction}) {
    open(kind);
    database.is_busy = false;
    EXPECT_EQ(acquire(1), "done");
    database.is_busy = true;
    EXPECT_EQ(acquire(2, true), kind == hold_scope::session ? "busy" : "deadline");
    EXPECT_EQ(release(1), kind == hold_scope::session ? "done" : "not owner");
  }
}

TEST_F(sql_bound_session, a_broken_connection_loses_its_keys_until_the_next_grant) {
  open(hold_scope::session);
  EXPECT_EQ(acquire(1), "done");
  database.broken_up_to = 1;
  EXPECT_FALSE(lock->alive());
  EXPECT_EQ(acquire(2, true), "unavailable");
  EXPECT_EQ(release(1), "not owner");
  EXPECT_EQ(errors, "lost");
  EXPECT_FALSE(lock->alive());
  EXPECT_EQ(acquire(1), "done");
  EXPECT_TRUE(lock->alive());
  EXPECT_EQ(database.log, "lock@1 lock@2 ");
}

}  // namespace
}  // namespace lockmark::sql

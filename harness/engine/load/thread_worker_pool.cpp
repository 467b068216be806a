// Workers in this process, each with its own thread and loop, or the whole load on one given loop.
#include <algorithm>
#include <atomic>
#include <thread>

#include "harness/base/time/clock.hpp"
#include "harness/engine/load/worker_pool.hpp"

namespace lockmark::run {
namespace {

constexpr duration look_again_after = std::chrono::milliseconds{1};

struct local_worker final : pool_member {
  local_worker(const real_clock& clock, const worker_setup& c, share mine)
      : own_loop(std::make_unique<loop>(clock)), where(*own_loop), work(where, c, mine) {}
  local_worker(loop& l, const worker_setup& c) : where(l), work(l, c, share{}) {}

  check::journal& journal() override { return work.journal(); }
  run::recorder& recorder() override { return work.recorder(); }
  const run::gauges& gauges() const override { return work.gauges(); }
  traffic sent() const override { return work.sent(); }

  // Runs the worker to its end. An exception becomes its failure.
  task<void> live() {
    try {
      co_await work.live();
    } catch (...) {
      failure = std::current_exception();
    }
    ended.store(true, std::memory_order_release);
  }
  // Readable from other threads.
  std::exception_ptr why_failed() const {
    return ended.load(std::memory_order_acquire) ? failure : work.failure();
  }
  bool started() const { return thread.joinable() || here != nullptr; }

  std::unique_ptr<loop> own_loop;  // null: on a loop given by the caller
  loop& where;
  worker work;
  std::thread thread;
  std::unique_ptr<scope> here;
  std::exception_ptr failure;  // readable once `ended`
  std::atomic<bool> ended{false};
};

class thread_worker_pool final : public worker_pool {
 public:
  thread_worker_pool(const real_clock& clock, const worker_setup& c, std::uint32_t workers)
      : guard_(c.guard) {
    for (std::uint32_t i = 0; i < workers; ++i) {
      members_.push_back(std::make_unique<local_worker>(clock, c, share{i, workers}));
    }
  }

  thread_worker_pool(loop& l, const worker_setup& c) : guard_(c.guard) {
    members_.push_back(std::make_unique<local_worker>(l, c));
  }

  void start() override {
    for (const auto& m : members_) {
      if (m->own_loop == nullptr) {
        m->here = std::make_unique<scope>(m->where);
        m->here->spawn(m->live());
        continue;
      }
      m->thread = std::thread([&one = *m] {
        punctual_thread();
        run_to_end(one.where, one.live());
      });
    }
  }

  std::exception_ptr failure() override {
    for (const auto& m : members_) {
      if (auto why = m->why_failed()) return why;
    }
    return nullptr;
  }

  bool all_ready() override {
    return std::ranges::all_of(members_, [](const auto& m) { return m->work.ready(); });
  }

  bool all_quiet() override {
    return std::ranges::all_of(members_, [](const auto& m) {
      return m->work.quiet() || !m->started() || m->ended.load(std::memory_order_acquire);
    });
  }

  void go(time_point start) override {
    for (const auto& m : members_) m->work.go(start);
  }

  void stop() override {
    for (const auto& m : members_) m->work.stop();
  }

  void hurry() override {
    for (const auto& m : members_) m->work.hurry();
  }

  void rewind() override {
    for (const auto& m : members_) m->work.rewind();
  }

  void close() override {
    for (const auto& m : members_) m->work.close();
  }

  task<bool> join(loop& controller, duration patience) override {
    closing_progress closing(members(), controller.now());
    for (const auto& m : members_) {
      if (!m->started()) continue;
      while (!m->ended.load(std::memory_order_acquire)) {
        if (closing.idle(controller.now()) >= patience) co_return false;
        co_await controller.sleep_for(look_again_after);
      }
      if (m->thread.joinable()) m->thread.join();
      if (m->here) co_await m->here->join();
    }
    co_return true;
  }

  std::vector<pool_member*> members() override {
    std::vector<pool_member*> all;
    for (const auto& m : members_) all.push_back(m.get());
    return all;
  }

  const check::guard* guard() const override { return guard_; }

 private:
  std::vector<std::unique_ptr<local_worker>> members_;
  const check::guard* guard_;
};

}  // namespace

std::unique_ptr<worker_pool> make_thread_pool(const real_clock& clock, const worker_setup& c,
                                              std::uint32_t workers) {
  return std::make_unique<thread_worker_pool>(clock, c, workers);
}

std::unique_ptr<worker_pool> make_pool_on_loop(loop& l, const worker_setup& c) {
  return std::make_unique<thread_worker_pool>(l, c);
}

}  // namespace lockmark::run

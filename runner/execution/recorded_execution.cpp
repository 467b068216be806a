#include "runner/execution/recorded_execution.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <memory>
#include <utility>

#include "harness/analysis/saving/folder.hpp"
#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/files.hpp"
#include "runner/execution/gate_channel.hpp"
#include "runner/jobs/limits.hpp"
#include "runner/saving/command_ledger.hpp"

namespace lockmark::cli {
namespace {

// The connections and clients of a later block are already warm. Only the queues have to fill.
constexpr int later_warmup_divisor = 5;

void mark_as_in_memory(description& servers) {
  for (auto& [name, value] : servers) {
    if (name.ends_with(".durability") && value != "none") value = durability::in_memory;
  }
}

class recorded_execution {
 public:
  recorded_execution(const run_request& e, run::setup& s, const local::run_settings& settings)
      : request_(e), setup_(s), settings_(settings) {
    open_folder();
    s.on_interval = [this](const run::interval& i, std::int64_t at_ns) { folder_->add(i, at_ns); };
    if (e.history) keep_history();
    s.on_stuck = [this](run::result& r, const std::string& sentence) { give_up(r, sentence); };
    s.on_window = [this](const run::result& so_far) {
      folder_->begin(so_far);
      remove_plan();
      begun_ = true;
      if (request_.exporter != nullptr) request_.exporter->begin(so_far);
      if (request_.on_window) request_.on_window(folder_->path());
    };
    s.on_progress = [this, show = s.on_progress](const run::progress& p) {
      save_violations(p.violations);
      if (show) show(p);
    };
    if (e.gate != nullptr && s.participants == nullptr && s.job.faults.empty()) serve_gate();
  }

  executed run() {
    run::result measured = measure();
    executed done;
    done.folder = folder_->path();
    done.sent_to_gate = sent_to_gate_;
    if (!sent_to_gate_) done.written = {done.folder.filename().string(), write(measured)};
    done.is_saved = !folder_->has_failed();
    if (!sent_to_gate_ && !request_.limits.empty()) add_limits(measured, done);
    done.result = std::move(measured);
    return done;
  }

 private:
  void add_limits(run::result& measured, executed& done) const {
    const bool ended_early = setup_.seen_enough != nullptr && *setup_.seen_enough;
    const auto judged = [&](const report::recorded_run& run) {
      return stored::content_of(judge_limits(request_.limits, measured, ended_early, run));
    };
    nlohmann::ordered_json content = judged(done.written);
    try {
      write_whole_file(done.folder / "run.json", run::dump(content));
    } catch (const file_error& e) {
      if (std::exchange(done.is_saved, false)) {
        mark_as_failed(measured, e.what());
        content = judged({"", run::to_json(measured)});
      }
    }
    done.written = {done.written.name, std::move(content)};
  }

  static void mark_as_failed(run::result& measured, std::string why) {
    measured.how = run::ending::failed;
    measured.why = std::move(why);
    measured.leftovers.clear();
  }

  void open_folder() {
    std::filesystem::path path = run_folder_of(request_, setup_.run_id);
    if (++blocks_ > 1) path += fmt::format("-{}", blocks_);
    try {
      folder_ = std::make_unique<run::run_folder>(path, setup_.job);
      write_whole_file(plan_file(), verdict_text(verdicts::plan_of_run(setup_.limits)));
    } catch (const std::runtime_error& e) {
      throw run::write_error(e.what());
    }
    begun_ = sent_to_gate_ = false;
    saved_violations_ = 0;
  }

  // It holds the run's obligations until there is a run.json.
  std::filesystem::path plan_file() const { return folder_->path() / "verdict.json"; }

  void remove_plan() const {
    std::error_code ignored;
    std::filesystem::remove(plan_file(), ignored);
  }

  // A run that is killed must not lose its violations. To keep this off the path of the
  // measurement, run.json is rewritten only when their number has grown tenfold.
  void save_violations(std::uint64_t so_far) {
    if (!begun_ || sent_to_gate_ || so_far == 0 || so_far < 10 * saved_violations_) return;
    saved_violations_ = so_far;
    try {
      report::recorded_run saved = report::read_run(folder_->path());
      saved.verdict.held = false;
      saved.verdict.violations = saved.safety.certain_violations = so_far;
      saved.conclusion =
          verdicts::conclusion_record(verdicts::conclude(verdicts::ledger_of_run(saved)));
      write_whole_file(folder_->path() / "run.json", run::dump(stored::content_of(saved)));
    } catch (const std::runtime_error&) {
      return;  // the end of the run meets the same problem and reports it
    }
  }

  void keep_history() {
    folder_->keep_history(static_cast<std::uint32_t>(setup_.job.clients_in_all()),
                          setup_.lock.has.has(feature::fencing_token));
    setup_.on_event = [this](const check::event& event) { folder_->add(event); };
  }

  void serve_gate() {
    request_.gate->send(gate_channel::greeting);
    setup_.blocks.finish = [this](run::result block) {
      write(block);
      sent_to_gate_ = true;
      request_.gate->send(folder_->path().string());
    };
    setup_.blocks.next = [this] {
      const std::optional<std::string> seed = request_.gate->receive();
      if (!seed) return request_.gate->is_open() ? run::block_order::wait : run::block_order::end;
      std::from_chars(seed->data(), seed->data() + seed->size(), next_seed_);
      return run::block_order::measure;
    };
    setup_.blocks.start = [this] {
      setup_.job.seed = next_seed_;
      setup_.job.warmup = request_.job.warmup / later_warmup_divisor;
      open_folder();
    };
  }

  run::result measure() {
    try {
      run::result measured = request_.host->measure(setup_);
      if (request_.exporter != nullptr) request_.exporter->end(measured);
      return measured;
    } catch (...) {
      if (!begun_) std::filesystem::remove_all(folder_->path());
      if (request_.exporter != nullptr) request_.exporter->forget();
      throw;
    }
  }

  void add_settings(run::result& measured) const {
    for (const std::string& warning : settings_.warnings) {
      std::erase(measured.preflight, warning);
      measured.preflight.push_back(warning);
    }
    description& servers = measured.server_is;
    for (const auto& setting : settings_.facts) {
      std::erase_if(servers, [&](const auto& fact) { return fact.first == setting.first; });
      servers.push_back(setting);
    }
    if (settings_.stores_in_memory) mark_as_in_memory(servers);
    const resolved_target* const rows = request_.resource;
    if (rows == nullptr ? settings_.stores_in_memory : rows->stores_in_memory) {
      mark_as_in_memory(measured.rows.server);
    }
  }

  // Returns the contents of run.json, even if the file could not be written.
  nlohmann::ordered_json write(run::result& measured) {
    remove_plan();
    add_settings(measured);
    try {
      return folder_->finish(measured);
    } catch (const run::write_error& e) {
      mark_as_failed(measured, e.what());
    }
    try {
      return folder_->finish(measured);  // there may still be room for run.json
    } catch (const run::write_error&) {
      return run::to_json(measured);
    }
  }

  // A driver call is stuck, and only ending the process can free its resources.
  [[noreturn]] void give_up(run::result& measured, const std::string& sentence) {
    std::error_code ignored;
    if (!begun_) std::filesystem::remove_all(folder_->path(), ignored);
    if (begun_ && !sent_to_gate_) write(measured);
    fmt::print(stderr, "\nlockmark: {}\n", sentence);
    if (begun_) fmt::print(stderr, "Partial results were saved in {}\n", folder_->path().string());
    std::_Exit(2);
  }

  const run_request& request_;
  run::setup& setup_;
  const local::run_settings& settings_;
  std::unique_ptr<run::run_folder> folder_;
  bool begun_ = false;  // the folder contains more than the job
  bool sent_to_gate_ = false;
  std::uint64_t saved_violations_ = 0;
  std::size_t blocks_ = 0;
  std::uint64_t next_seed_ = 0;
};

}  // namespace

std::filesystem::path run_folder_of(const run_request& e, const std::string& run_id) {
  std::string name = fmt::format("{}-{}-{}", run_id, e.job.lock, e.scenario);
  std::ranges::replace(name, '/', '-');
  return e.runs / name;
}

executed run_and_record(const run_request& e, run::setup& s, const local::run_settings& settings) {
  return recorded_execution(e, s, settings).run();
}

}  // namespace lockmark::cli

// lockmark with a simulated machine. It takes the usual arguments, reads the model from world.json,
// and writes what really happened in each run to RUN_ID.json. See README.md.
#include <fmt/format.h>

#include <fstream>

#include "harness/base/invariant.hpp"
#include "harness/engine/run/controller.hpp"
#include "harness/engine/run/guarding.hpp"
#include "harness/measure/host/hiccup.hpp"
#include "program/program.hpp"
#include "runner/context.hpp"
#include "runner/servers/resolved_target.hpp"
#include "tests/simulation/model_faults.hpp"
#include "tests/simulation/model_rows.hpp"

namespace lockmark::simulation {
namespace {

// Stands for the model of the current run, which has no server yet when its driver is made.
class late_driver final : public driver {
 public:
  task<description> prepare(loop& l, time_point by) override { return model->prepare(l, by); }
  task<void> wipe(loop& l, time_point by) override { return model->wipe(l, by); }
  task<server_counters> counters(loop& l, time_point by) override { return model->counters(l, by); }
  task<std::unique_ptr<session>> open(loop& l, instance who, time_point by) override {
    return model->open(l, std::move(who), by);
  }

  static inline driver* model = nullptr;
};

// The proxies for a job's `rtt` are part of the model's network.
json settings_for(const run::setup& s, const json& world) {
  json settings = world.at("locks").at(std::string(s.lock.name));
  settings["rtt"] = settings.at("rtt").get<double>() + to_seconds(s.job.rtt);
  return settings;
}

class simulated_run {
 public:
  simulated_run(run::setup given, const json& world, simulated_clock& clock, std::uint32_t seed,
                std::uint64_t& served)
      : setup_(std::move(given)),
        world_(world),
        workers_(static_cast<std::uint32_t>(std::max<std::uint64_t>(1, setup_.job.participants))),
        time_(clock, seed),
        main_(time_.add_process()),
        server_(time_, settings_for(setup_, world), seed, served),
        driver_(
            driver_for(server_, time_, static_cast<std::uint32_t>(setup_.job.clients), workers_)),
        rows_(time_, world.at("database"), setup_.job.stock, seed),
        workload_(setup_.workload.make()),
        guard_(setup_.job, setup_.lock, setup_.holders),
        roles_{.job = setup_.job,
               .what = *workload_,
               .behind = setup_.behind,
               .lock_has = setup_.lock.has,
               .window = window_,
               .run_id = setup_.run_id,
               .guard = guard_.get(),
               .has_steps = setup_.workload.has_steps,
               .resource = setup_.job.writes() ? &rows_ : nullptr},
        pool_(time_, roles_, workers_),
        faults_(server_, pool_),
        random_(seed, 3) {
    late_driver::model = driver_.get();
    setup_.injector = &faults_;
    setup_.make_admin = setup_.resource.make_admin = nullptr;
    setup_.resource.rows = roles_.resource;
    setup_.servers.reset();
    setup_.measure_floor = [] { return run::floor_measurement{1e6, 500, 900}; };
    setup_.on_window = [this, save = setup_.on_window](const run::result& so_far) {
      save(so_far);
      time_.at(time_.now(), [this] { start_trouble(); });
    };
  }

  run::result measure() {
    run::result r = run::blank_result(setup_);
    r.workers = workers_;
    run::run_controller controller(setup_, main_.events, pool_, window_, setup_.on_stuck);
    time_.run(main_, controller.conduct(r));
    read_host(r);
    run::judge_run(r, 1);
    if (world_.at("records") == true) save_record();
    return r;
  }

  bool can_be_destroyed() const { return !pool_.has_deaths(); }

 private:
  // The readings of the real host say nothing about the simulated one.
  void read_host(run::result& r) const {
    using namespace std::chrono_literals;
    const json& host = world_.at("host");
    r.harness_cpu = 0;
    r.busiest_worker = to_seconds(time_.spent()) / std::max(1e-9, r.server_counted_s);
    r.self.steal = host.value("steal", 0.0);
    r.self.cpu_waiting.reset();
    r.self.times_throttled = 0;
    if (host.value("starved", false)) {
      const double demand = host.value("demand_for_cores", 2.0);
      r.self.other_programs_cores = 1.5;
      r.self.run_queue_cores = 0.75 * demand;
      r.self.sharing = {2, 0.25 * demand, r.window_s()};
    }
    if (host.contains("shared_core")) {
      r.harness_cpu = r.busiest_worker = host.at("shared_core");
      r.self.run_queue_cores = 0.7;
      r.self.sharing = {1, 1, r.window_s()};
    }
    if (r.window_ns <= 0) return;
    run::hiccup_count meter(from_ns(window_.start_ns), 1ms, window_);
    auto stall = stalls_.begin();
    while (to_ns(meter.next()) < window_.end_ns) {
      time_point woke = meter.next();
      for (; stall != stalls_.end() && stall->first <= woke; ++stall)
        woke = std::max(woke, stall->second);
      meter.awake(woke, 0);
    }
    r.hiccup = meter.seen().by_beat;
    r.late_wakes = meter.seen().by_wake;
  }

  void stall(time_point from, time_point until) {
    stalls_.emplace(from, until);
    time_.stall_host(from, until);
  }

  // Short stalls at random times, for as long as the measurement lasts.
  void add_hiccup() {
    const json& host = world_.at("host");
    if (!host.contains("every") || to_ns(time_.now()) >= window_.end_ns) return;
    const auto part_of = [this](const json& mean) {
      return std::chrono::duration_cast<duration>(2 * random_.uniform01() * seconds_in(mean));
    };
    const time_point from = time_.now() + part_of(host.at("every"));
    stall(from, from + part_of(host.at("length")));
    time_.at(from, [this] { add_hiccup(); });
  }

  void start_trouble() {
    const time_point start = from_ns(window_.start_ns);
    server_.window_began(start);
    for (const json& span : world_.at("stalls")) {
      stall(start + seconds_in(span.at(0)), start + seconds_in(span.at(1)));
    }
    add_hiccup();
  }

  void save_record() const {
    const config::job& job = setup_.job;
    std::ofstream(setup_.run_id + ".json")
        << json{{"lock", setup_.lock.name},
                {"window", to_seconds(duration{window_.end_ns - window_.start_ns})},
                {"instances", job.instances},
                {"clients", job.clients},
                {"participants", workers_},
                {"lease", to_seconds(job.lease)},
                {"faults", faults_.record(from_ns(window_.start_ns))},
                {"commits", rows_.record(from_ns(window_.start_ns))},
                {"calls", server_.record()}};
  }

  run::setup setup_;
  const json& world_;
  const std::uint32_t workers_;
  scheduler time_;
  process& main_;
  model_server server_;
  const std::unique_ptr<driver> driver_;
  model_rows rows_;
  const std::unique_ptr<workload> workload_;
  run::window window_;
  run::own_guard guard_;
  const run::worker_setup roles_;
  simulated_pool pool_;
  model_faults faults_;
  stats::random_source random_;
  std::multimap<time_point, time_point> stalls_;
};

class simulated_machine final : public cli::machine {
 public:
  explicit simulated_machine(const json& world) : world_(world) {
    clock_.advance(std::chrono::hours{1});
  }

  time_point now() const override { return clock_.now(); }
  std::string next_run_id() override { return fmt::format("20000101000000{:04x}", ++runs_); }
  bool starts_processes() const override { return false; }

  cli::resolved_target reach(const std::string& target, const faults::fault_needs&) override {
    cli::resolved_target model;
    model.form = model.topology = cli::expected_form(target);
    model.redacted = model.form + "://model.invalid";
    const json& lock = world_.at("locks").front();
    for (std::uint32_t node = 0; lock.contains("nodes") && node < lock.at("nodes"); ++node) {
      if (node == 0) model.redacted = model.form + "://";
      model.redacted += fmt::format("{}node{}.invalid:1", node == 0 ? "" : ",", node);
    }
    model.url = model.redacted + (model.form == "mysql" ? "/db" : "");
    return model;
  }

  run::result measure(const run::setup& s) override {
    const std::uint32_t seed = (world_.at("seed").get<std::uint32_t>() * 1000) + runs_;
    kept_.push_back(std::make_unique<simulated_run>(s, world_, clock_, seed, served_));
    run::result r = kept_.back()->measure();
    if (kept_.back()->can_be_destroyed()) kept_.pop_back();
    return r;
  }

 private:
  const json& world_;
  simulated_clock clock_;
  std::uint32_t runs_ = 0;
  std::uint64_t served_ = 0;
  std::vector<std::unique_ptr<simulated_run>> kept_;
};

std::vector<lock_kind> model_locks(const json& world) {
  std::vector<lock_kind> all;
  for (const auto& [name, settings] : world.at("locks").get_ref<const json::object_t&>()) {
    features has = feature::lease | feature::renewable;
    if (settings.contains("session_timeout"))
      has = feature::session_bound | feature::session_timeout;
    if (settings.value("binds_connections", false)) has = has | feature::session_bound;
    if (settings.contains("permits")) has = has | feature::shared;
    if (settings.at("order") != "poll") has = has | feature::server_wait;
    if (settings.value("tokens", false)) has = has | feature::fencing_token;
    all.push_back({.name = name,
                   .summary = "a model",
                   .has = has,
                   .promises = safety::best_effort,
                   .topologies = cli::backend_of(name),
                   .algorithm = "a model",
                   .options = {},
                   .make = [](const driver_setup&) { return std::make_unique<late_driver>(); },
                   .connections = {}});
    if (settings.contains("permits")) {
      all.back().options = {{"permits", "a number", "1", "as in the model's settings",
                             [](std::string_view) { return true; }}};
      all.back().holders = [](const option_values& o) {
        return static_cast<std::uint32_t>(std::stoul(o.at("permits")));
      };
    }
    if (!settings.contains("readers")) continue;
    lock_kind reader = all.back();
    reader.name = all.back().readers = "mysql/model_read";
    reader.has = has | feature::shared;
    reader.holders = [](const option_values&) { return 0U; };
    all.push_back(reader);
  }
  return all;
}

}  // namespace
}  // namespace lockmark::simulation

int main(int argc, char** argv) try {
  namespace cli = lockmark::cli;
  namespace simulation = lockmark::simulation;
  lockmark::checks_invariants = true;
  const auto world = simulation::json::parse(std::ifstream("world.json"));
  simulation::simulated_machine host(world);
  const cli::catalogue known(simulation::model_locks(world));
  const cli::context instead{.known = known, .arguments = {}, .host = &host};
  const int status = cli::run_program(argc, argv, &instead);
  std::fflush(nullptr);
  std::_Exit(status);  // the runs with killed workers cannot be destroyed
} catch (const std::exception& e) {
  std::fprintf(stderr, "cannot use world.json: %s\n", e.what());
  return 2;
}

// The rows of a job that writes: creating them, counting them after the load, and removing them.
#include <fmt/format.h>

#include "harness/external_session.hpp"
#include "harness/housekeeping/limits.hpp"
#include "harness/run/controller.hpp"
#include "harness/run/demand.hpp"

namespace lockmark::run {

task<void> run_controller::prepare_resource(result& r) {
  r.rows.server = r.server_is;
  driver* const rows = setup_.resource.rows;
  if (rows == nullptr) co_return;
  if (job_.write == config::write_mode::fenced && setup_.lock.takes_any_option &&
      !declared_in(r.server_is).has.has(feature::fencing_token)) {
    throw usage_error("resource.write: fenced needs fencing tokens, but this client declares none");
  }
  const housekeeping::housekeeper& keeper = resource_keeper_;
  std::vector<finding> found;
  try {
    co_await resource_keeper_.check_target(false);
    time_point by = loop_.now() + housekeeping::contact_timeout;
    resource_keeper_.start(by);
    may_have_rows_ = true;
    r.rows.server =
        co_await calls_.wait_for(rows->prepare(loop_, by), by + creating_within, "prepare");
    by = loop_.now() + housekeeping::contact_timeout;
    const demand load = demand_on_resource(job_, setup_.resource.shares_server);
    found = co_await calls_.wait_for(rows->preflight(loop_, load, by), by, "preflight");
  } catch (const no_server& e) {
    throw no_server(fmt::format("resource.target: {}", e.what()));
  }
  if (std::ranges::none_of(found, &finding::fatal)) co_await resource_keeper_.first_round();
  found.push_back({false, keeper.marker_warning()});
  found.push_back({false, keeper.quota_warning()});
  found.push_back({true, keeper.stop_reason()});
  accept_findings(found, r);
  if (setup_.keys.is_large()) co_await load_rows(*rows);
}

task<void> run_controller::count_stock(result& r) {
  driver& rows = setup_.resource.rows != nullptr ? *setup_.resource.rows : setup_.behind;
  const time_point by =
      loop_.now() +
      (r.how == ending::server_lost ? job_.command_timeout : cleaning_within + creating_within);
  try {
    const stock_totals all =
        co_await calls_.wait_for(rows.count_stock(loop_, by), by, "count_stock");
    const stock_totals before = std::exchange(stock_before_, all);
    r.rows.counted = {all.commits - std::min(all.commits, before.commits),
                      all.sold - std::min(all.sold, before.sold), all.oversold, all.failed_over};
  } catch (const std::exception& e) {
    r.end_as(ending::failed,
             fmt::format("the rows could not be counted after the load: {}", e.what()));
  }
}

task<void> run_controller::wipe_resource(result& r, duration within) {
  co_await resource_keeper_.finish();
  if (!may_have_rows_) co_return;
  const time_point by =
      loop_.now() + (r.how == ending::server_lost ? job_.command_timeout : within);
  std::string wrong;
  try {
    co_await calls_.wait_for(setup_.resource.rows->wipe(loop_, by), by, "wipe");
  } catch (const std::exception& e) {
    wrong = e.what();
  }
  if (!setup_.resource.make_admin) co_return;  // the servers are temporary
  report_leftovers(r, resource_keeper_.leftovers(wrong, setup_.resource.target,
                                                 {setup_.run_id, {}, job_.prefix}));
}

}  // namespace lockmark::run

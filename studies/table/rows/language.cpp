#include "studies/table/rows/language.hpp"

#include <algorithm>
#include <array>

namespace lockmark::report {
namespace {

struct phrase {
  std::string_view english;
  std::string_view chinese;
};

// clang-format off
constexpr std::array phrases{
    phrase{"lock", "锁"},
    phrase{"cluster mode", "集群模式"},
    phrase{"implementation", "实现方式"},
    phrase{"clients", "客户端数"},
    phrase{"TPS versus clients", "TPS 与客户端数"},
    phrase{"Latency versus clients", "延迟与客户端数"},
    phrase{"TPS on many keys", "多键 TPS"},
    phrase{"p50 latency on many keys", "多键 p50 延迟"},
    phrase{"scenario", "场景"},
    phrase{"safety", "安全性"},
    phrase{"holder paused", "持有者停顿时"},
    phrase{"safe", "安全"},
    phrase{"two holders", "两个持有者"},
    phrase{"stale token", "过期令牌"},
    phrase{"STUCK", "卡死"},
    phrase{"errors", "有错误"},
    phrase{"durability", "持久性"},
    phrase{"each change", "每次更改"},
    phrase{"each change (assumed)", "每次更改（假定）"},
    phrase{"each commit", "每次提交"},
    phrase{"each commit (redo log only)", "每次提交（仅重做日志）"},
    phrase{"may lose 1 s", "最多丢 1 秒"},
    phrase{"may lose 1 s (binary log synced)", "最多丢 1 秒（二进制日志已刷盘）"},
    phrase{"none (in memory)", "无（数据在内存中）"},
    phrase{"no fsync", "不主动刷盘"},
    phrase{"valid", "有效"},
    phrase{"yes", "是"},
    phrase{"INVALID", "无效"},
    phrase{"incomplete", "未完成"},
    phrase{"server lost", "服务器失联"},
    phrase{"some INVALID", "部分无效"},
    phrase{"unknown", "未知"},
    phrase{"contended", "竞争"},
    phrase{"uncontended", "无竞争"},
    phrase{"uncontended_30", "无竞争，30 % 负载"},
    phrase{"uncontended_60", "无竞争，60 % 负载"},
    phrase{"uncontended_80", "无竞争，80 % 负载"},
    phrase{"holder_killed", "持有者被杀"},
    phrase{"holder_paused", "持有者停顿"},
    phrase{"rank", "名次"},
    phrase{"many keys", "多键"},
    phrase{"one client", "单客户端"},
    phrase{"hot key", "热点键"},
    phrase{"one hot key", "单热点键"},
    phrase{"peak", "峰值"},
    phrase{"short_hold", "短持有"},
    phrase{"peak TPS", "峰值 TPS"},
    phrase{"success rate", "获取成功率"},
    phrase{"samples", "样本数"},
    phrase{"p50 latency", "p50 延迟"},
    phrase{"p99 latency", "p99 延迟"},
    phrase{"commands per grant", "每次授予的命令数"},
    phrase{"server-side commands per grant", "每次授予的服务器命令数"},
    phrase{"items left on the server per grant", "每次授予在服务器上残留的数据项"},
    phrase{"fairness", "公平性"},
    phrase{"1 client", "单客户端"},
    phrase{"trend", "趋势"},
    phrase{"Operations", "各操作"},
    phrase{"control", "对照组"},
    phrase{"lost updates", "丢失更新"},
    phrase{"retries", "重试次数"},
    phrase{"operation", "操作"},
    phrase{"The operations are those of the median run.", "各操作的数据取自中位数所在的那次运行。"},
    phrase{"verdict", "判定"},
    phrase{"reason", "原因"},
    phrase{"held", "保持互斥"},
    phrase{"NOT HELD", "未能互斥"},
    phrase{"not tested", "未检验"},
    phrase{"not measured", "未测量"},
    phrase{"All metrics", "全部指标"},
    phrase{"Lock comparison", "锁对比"},
    phrase{"Locks by cluster mode", "各集群模式下的锁"},
    phrase{"TPS versus latency", "TPS 与延迟"},
    phrase{"TPS versus latency on a hot key", "TPS 与热点键延迟"},
    phrase{"peak TPS on many keys", "多键峰值 TPS"},
    phrase{"p99 latency on one hot key", "单热点键 p99 延迟"},
    phrase{"p50 latency with one client", "单客户端 p50 延迟"},
    phrase{"Changes between two tables", "两张表之间的变化"},
    phrase{"change", "变化"},
    phrase{"metric", "指标"},
    phrase{"setting", "设置"},
    phrase{"pending", "待测"},
    phrase{"FAILED", "未通过"},
    phrase{"unmet limit", "未达要求"},
    phrase{"Notes", "说明"},
    phrase{"Findings", "详细结论"},
    phrase{"All changes", "全部变化"},
    phrase{"higher", "更高"},
    phrase{"lower", "更低"},
    phrase{"better", "更好"},
    phrase{"worse", "更差"},
    phrase{"recovery", "恢复时间"},
    phrase{"undeclared", "未声明"},
    phrase{"none", "无"},
    phrase{"best-effort", "尽力而为"},
    phrase{"lease+token", "租约+令牌"},
    phrase{"session", "会话"},
    phrase{"transaction", "事务"},
    phrase{"\"-\" means that the lock was not run in that cluster mode.",
           "“-”表示该锁未在此集群模式下运行。"},
    phrase{"Percentiles are acquire latencies over all attempts.", "百分位数是全部尝试的获取延迟。"},
 phrase{"\"> T\" means not granted "
           "within T, and \"-\" means unknown or too few samples. \">=\" and \"<=\" mark "
           "results limited by the load generator. Hand-off is the median time from a release "
           "to the next client's grant. Fairness is Jain's index over short windows (1 is "
           "perfectly fair).",
           "“> T”表示在 T 内未获得锁，“-”表示未知或样本太少。"
           "“>=”和“<=”表示结果受压测程序限制。"
           "交接是从释放到另一客户端获得锁的时间中位数。"
           "公平性是短时间窗内的 Jain 指数（1 为完全公平）。"},
    phrase{"Recovery is the time from the fault until another client acquires the lock. In "
           "that column, \"> T\" means that the run ended first.",
           "恢复时间是从故障发生到另一客户端获得锁的时间。"
           "该列中的“> T”表示直到运行结束都未获得。"},
    phrase{"Parentheses show the range of the runs.", "括号内为各次运行的最低与最高值。"},
    phrase{"Each row shows the median of its runs.", "每行为多次运行的中位数。"},
    phrase{"Each row shows the median of its runs. Rows share a rank if their difference is "
           "within the run-to-run variation.",
           "每行为多次运行的中位数。差距在各次运行的波动范围内的行名次相同。"},
};
// clang-format on

}  // namespace

std::string translated(std::string_view english, language to) {
  if (to == language::english) return std::string{english};
  const auto found = std::ranges::find(phrases, english, &phrase::english);
  return std::string{found == phrases.end() ? english : found->chinese};
}

}  // namespace lockmark::report

// Mutual exclusion, lost updates, progress and changes of the cluster.
#pragma once

#include "harness/base/messages/pattern.hpp"

namespace lockmark {

// clang-format off
inline constexpr auto safety_catalog = std::to_array<catalog_entry>({
    {"unserved_server",
     "the clients connected to {text} got no lock from {s} s to {s} s, unlike those of the "
     "other servers",
     "连接到 {} 的客户端从 {} s 到 {} s 未获得锁，其他服务器的客户端则正常"},
    {"no_takeover_yet",
     "no standby took over in the {time} after the fault; if the lock expires, run for "
     "longer (--duration)",
     "故障发生后 {} 内没有备用进程接管；如果该锁会过期，请延长运行时间（--duration）"},
    {"no_standby", "no client was waiting for the dead holder's key; use keys: one",
     "没有客户端在等待已终止持有者的键；请使用 keys: one"},
    {"stuck_standby",
     "STUCK: no standby took over in the {time} after the holder died, although the lock "
     "should have been free after {time}",
     "卡死：持有者终止后 {} 内没有备用进程接管，而该锁应在 {} 后释放"},
    {"locks_not_held",
     "{count} of {total} granted locks were not held at their release, although no fault "
     "explains it and the lease had not ended; the cause is not known: the client may "
     "not take the lock, or a proxy or the server may lose it or misreport the release",
     "没有可解释的故障且租约未到期，却有 {}/{} 个已授予的锁在释放时未被持有；原因不明："
     "可能是客户端没有真正加锁，也可能是代理或服务器丢失了锁或误报了释放结果",
     finding_type::locks_not_held},
    {"failover",
     "a failover that lockmark did not cause moved the primary from {text} to {text}",
     "发生了并非由 lockmark 引起的故障转移，主节点从 {} 切换到 {}",
     finding_type::cluster_change},
    {"failover_of_part",
     "a failover that lockmark did not cause moved a primary from {text} to {text} ({text})",
     "发生了并非由 lockmark 引起的故障转移，主节点从 {} 切换到 {}（{}）",
     finding_type::cluster_change},
    {"split_target", "the target stopped being one cluster: {text}",
     "目标不再是同一个集群：{}", finding_type::cluster_change},
    {"read_only", "the target stopped accepting writes: {text}", "目标不再接受写入：{}",
     finding_type::cluster_change},
    {"split_results",
     "the target was not one cluster, so the results do not describe one lock service",
     "目标不是同一个集群，因此结果不能代表单个锁服务", finding_type::split_results},
    {"data_removed",
     "the run's data was removed from the server while lockmark was suspended or "
     "disconnected, as lockmark clean does to a run that looks abandoned; repeat the run",
     "lockmark 被挂起或断开连接期间，本次运行的数据已从服务器上删除"
     "（lockmark clean 会清理看似已废弃的运行）；请重新运行",
     finding_type::split_results},
    {"data_maybe_removed",
     "lockmark was suspended or disconnected for so long that lockmark clean may have "
     "removed the run's data; repeat the run",
     "lockmark 被挂起或断开连接的时间过长，lockmark clean 可能已删除本次运行的数据；"
     "请重新运行",
     finding_type::split_results},
    {"cause_split",
     "probable cause: the target was not one cluster, so different servers could grant "
     "the same lock",
     "可能的原因：目标不是同一个集群，不同的服务器可能授予同一把锁",
     finding_type::cluster_change},
    {"cause_failover",
     "the first of them coincides with a failover, noticed at {s:.1f} s, from {text} to {text}; "
     "repeat the run to tell whether the lock also fails without one",
     "首次违规与一次故障转移同时发生（第 {} s 发现，从 {} 切换到 {}）；"
     "请重新运行，以确认没有故障转移时锁是否也会失效", finding_type::cluster_change},
    {"cause_unproven", "lockmark could not confirm that the target is one cluster: {text}",
     "lockmark 无法确认目标是同一个集群：{}", finding_type::cluster_change},
    {"resource_split", "resource.target stopped being one cluster: {text}",
     "resource.target 不再是同一个集群：{}", finding_type::cluster_change},
    {"resource_read_only", "resource.target stopped accepting writes: {text}",
     "resource.target 不再接受写入：{}", finding_type::cluster_change},
    {"resource_split_results",
     "resource.target was not one cluster, so the results do not describe one database",
     "resource.target 不是同一个集群，因此结果不能代表单个数据库",
     finding_type::split_results},
    {"cause_resource_split",
     "probable cause: resource.target was not one cluster, so updates could reach "
     "different servers",
     "可能的原因：resource.target 不是同一个集群，更新可能到达不同的服务器",
     finding_type::cluster_change},
    {"untested_nothing", "not tested: {text}", "未检验：{}",
     finding_type::untested_without_attempts},
    {"untested_shared",
     "not tested: this is a shared lock, and no client requested exclusive access",
     "未检验：任意多个客户端可同时持有，而没有与其互斥者参与",
     finding_type::untested_without_contention},
    {"untested_one_client", "not tested: a single client cannot violate mutual exclusion",
     "未检验：只有一个客户端，无可互斥者", finding_type::untested_without_contention},
    {"untested_own_keys", "not tested: each client used a different key",
     "未检验：每个客户端使用各自的键", finding_type::untested_without_contention},
    {"untested_unique_keys", "not tested: each attempt used a different key",
     "未检验：每次尝试使用不同的键", finding_type::untested_without_contention},
    {"untested_no_grant", "not tested: no client was granted the lock",
     "未检验：没有客户端获得锁", finding_type::untested_otherwise},
    {"untested_no_hold",
     "not tested: the lock was held too briefly to observe an overlap (hold: 0s)",
     "未检验：每次持有都在能读到其他客户端的应答之前结束（hold: 0s）",
     finding_type::untested_without_holds},
    {"untested_no_meeting",
     "not tested: no client requested a key while another client held it, so nothing "
     "contended",
     "未检验：没有发生竞争，没有客户端在键被他人持有时请求该键",
     finding_type::untested_without_contention},
    {"untested_overload",
     "not tested: checking could not keep up, and none of the checked requests competed "
     "for a key",
     "未检验：检查跟不上负载，且已检查的请求均未发生键竞争",
     finding_type::untested_otherwise},
    {"checked_keys",
     "checking could not keep up, so safety, hand-offs and owner changes cover only {coverage} of "
     "the keys and {coverage} of the grants; latency and throughput count every attempt",
     "检查跟不上负载，安全性、交接和持有者变更仅覆盖 {} 的键和 {} 的授予；"
     "延迟和吞吐量仍统计所有尝试", finding_type::partly_checked},
    {"checked_until",
     "checking could not keep up and stopped early, so safety, hand-offs and owner changes "
     "cover only {coverage} of the grants, and a stuck key would have been missed; latency and "
     "throughput count every attempt",
     "检查跟不上负载并已提前停止，安全性、交接和持有者变更仅覆盖 {} 的授予，"
     "且无法发现卡住的键；延迟和吞吐量仍统计所有尝试", finding_type::partly_checked},
    {"fault_unchecked",
     "checking could not keep up, so the recovery from the fault {text} is unknown; lower the "
     "load",
     "检查跟不上负载，故障 {} 之后的恢复情况未知；请降低负载"},
    {"untested_no_conflict", "not tested: no two updates ran concurrently",
     "未检验：没有提交与其他提交相遇", finding_type::untested_without_contention},
    {"never_granted",
     "starvation: {count} clients competed and {count} never acquired the lock during the "
     "measurement",
     "饥饿：{} 个客户端中有 {} 个在测量期间从未获得锁", finding_type::client_starvation},
    {"even_arrivals",
     "evenly spaced arrivals did not meet, so this load did not test contention; for "
     "random arrivals, use {text}",
     "等间隔到达的请求互不相遇，此负载未检验竞争；如需随机到达，请使用 {}",
     finding_type::even_arrivals},
    {"few_took_most",
     "starvation: {count} clients competed and the top {count} received {percent} % of the grants",
     "饥饿：{} 个客户端中最幸运的 {} 个占全部获取的 {} %",
     finding_type::client_starvation},
    {"stuck",
     "STUCK: key {count} could not be acquired for {s} s although no client held it (a lease, "
     "session or abandoned wait should expire within {s} s)",
     "卡死：键 {} 无人持有，却有 {} s 无法获取（租约、会话或已放弃的等待最多可解释 {} s）"},
    {"stuck_reentered",
     "STUCK: key {count} stayed locked after its release; for {s} s only its last owner could "
     "acquire it (lease or session expiry should take at most {s} s)",
     "卡死：键 {} 释放后仍被锁定，{} s 内只有上一个持有者能够获取"
     "（租约或会话最多可解释 {} s）"},
    {"stuck_expected",
     "stuck, as expected: key {count} could not be acquired for {s} s; this lock is known to "
     "stay locked after a crash or a lost request",
     "卡死（符合预期）：键 {} 有 {} s 无法获取；已知该锁在崩溃或请求丢失后不会自动释放",
     finding_type::other, "{s}"},
    {"progress_not_due",
     "progress unknown: key {count} was still locked after {s} s, but lockmark allows {s} s "
     "for its leases or sessions to expire; shorten that timeout or run for longer",
     "进展未确认：键 {} 在 {} s 后仍被锁定，但租约或会话可解释 {} s；"
     "请将其缩短或延长运行时间"},
    {"progress_leaked",
     "the lock leaks keys: key {count} stayed locked for {s} s without a holder, until its lease "
     "expired",
     "锁泄漏了键：键 {} 无人持有却被锁定 {} s，直到租约到期"},
    {"unserved_leak",
     "the lock leaks keys: key {count} stayed locked without a holder from {s} s until its lease "
     "expired at {s} s",
     "锁泄漏了键：键 {} 从 {} s 起无人持有却被锁定，直到 {} s 租约到期"},
    {"unserved_key", "key {count} was not granted from {s} s to {s} s, although no client held it",
     "键 {} 从 {} s 到 {} s 无人持有，却未被授予"},
    {"unserved_request",
     "instance {count} client {count} was not granted key {count} from {s} s to {s} s, although "
     "no client held it",
     "实例 {} 的客户端 {} 未能获得键 {}（从 {} s 到 {} s），尽管无人持有该键"},
    {"unserved_client",
     "instance {count} client {count} got no lock from {s} s to {s} s, although it kept asking",
     "实例 {} 的客户端 {} 从 {} s 到 {} s 一直在请求，却未获得任何锁"},
    {"unserved_all",
     "no lock was granted from {s} s to {s} s, although clients asked for free keys",
     "从 {} s 到 {} s 未授予任何锁，尽管有客户端在请求空闲的键"},
    {"unserved_unknown",
     "progress unknown: too many keys or clients waited for long to check them all",
     "进展未确认：长时间等待的键或客户端过多，无法逐一检查"},
    {"progress_undecided", "progress unknown: key {count} may still be locked ({text})",
     "进展未确认：键 {} 可能仍被锁定（{}）"},
    {"writes_lost",
     "{count} lost updates",
     "丢失 {} 次更新"},
    {"writes_lost_one",
     "1 lost update",
     "丢失 1 次更新"},
    {"writes_lost_early",
     "{count} lost updates, because the lock was released before the commit",
     "丢失 {} 次更新，因为锁在提交之前就已释放"},
    {"writes_oversold",
     "oversold by {count} (lost updates: {count})",
     "超卖 {} 件（丢失 {} 次更新）"},
    {"writes_missing",
     "{count} lost updates; the database acknowledged {count} of them, but no longer has them",
     "丢失 {} 次更新；其中 {} 次已被数据库确认，但已不在数据库中"},
    {"because", "{text}, because {text}", "{}，因为{}"},
    {"because_also", "{text}, and because {text}", "{}，也因为{}"},
    {"loss_early_release",
     "the lock was released before the commit",
     "锁在提交之前就已释放"},
    {"loss_ended_lease",
     "a holder's lease, session or time limit ended before its commit",
     "持有者的租约、会话或时限在提交之前就已结束"},
    {"loss_two_holders", "two clients held the lock at once", "两个客户端同时持有锁"},
    {"loss_no_lock",
     "the read and the write are separate transactions without a lock",
     "读取和写入是两个独立的事务，且没有加锁"},
    {"loss_stale_read",
     "a holder's read was stale: it missed a commit that had already been acknowledged",
     "持有者读到了过期数据，未包含已确认的提交"},
    {"loss_failover",
     "a failover promoted a server that had not received those commits",
     "故障转移后的新主库未收到这些提交"},
    {"protected_by_server",
     "no update was lost, because the server rejected conflicting transactions ({count} x {text})",
     "没有丢失更新，因为服务器拒绝了冲突的事务（{} 次 {}）"},
    {"protected_by_fence",
     "no update was lost, because the rows rejected stale fencing tokens",
     "没有丢失更新，因为数据行拒绝了过期的 fencing token"},
    {"protected_by_waiting_reads",
     "no update was lost, because at the serializable level, the next holder's read waits "
     "for the commit",
     "没有丢失更新，因为在 serializable 隔离级别下，下一个持有者的读取会等待提交完成"},
    {"protected_by_dirty_reads",
     "no update was lost, because at the read uncommitted level, the next holder reads "
     "the uncommitted write",
     "没有丢失更新，因为在 read uncommitted 隔离级别下，下一个持有者能读到未提交的写入"},
    {"protected_by_pool",
     "no update was lost, because all transactions took turns on one pooled connection",
     "没有丢失更新，因为所有事务都在连接池的同一个连接上依次执行"},
    {"protected_by_lock",
     "no update was lost, because each holder committed before the next one got the lock",
     "没有丢失更新，因为每个持有者都在下一个持有者获得锁之前完成了提交"},
    {"writes_unexplained",
     "the rows have {count} updates that no client committed or had in doubt",
     "数据行中有 {} 次更新不属于任何已提交或结果未知的写入"},
    {"untested_uncounted",
     "not tested: the rows could not be counted after the load",
     "未检验：压测后无法统计数据行",
     finding_type::untested_otherwise},
    {"untested_no_commit",
     "not tested: no write was committed",
     "未检验：没有任何写入被提交",
     finding_type::untested_otherwise},
    {"untested_control",
     "not tested: this is a control, which is expected to lose updates",
     "未检验：这是对照组，预期会丢失更新",
     finding_type::untested_without_contention},
});
// clang-format on

template <message_id Id>
  requires is_in_catalog<Id, safety_catalog>
inline constexpr auto msg<Id> = pattern_in<Id, safety_catalog>();

}  // namespace lockmark

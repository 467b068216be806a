// The thresholds of the noise model; see harness/measure/host/noise.hpp.
#pragma once

namespace lockmark::noise {

// Even a quiet host can take this long to wake a thread.
inline constexpr double usual_wake_ns = 2e5;
// A thread can wait this long for a core that the run itself is using, which costs no throughput.
inline constexpr double time_slice_ns = 1e7;
// Less CPU steal than this is within the error of its counter.
inline constexpr double least_steal = 0.02;
// If lockmark was the limit, its share of the time is unknown, and is assumed to be at most this.
inline constexpr double largest_loss = 0.9;
// The wait for a load thread is small if it is at most this share of a call.
inline constexpr double small_lag_share = 0.1;
// A wait that is shorter than a usual wake-up counts only if the thread has a lasting queue: on
// average one request, or this share of its clients.
inline constexpr double lasting_queue_share = 0.15;
// The run competes with itself if this many of its threads wait for a core, on average.
inline constexpr double queuing_threads = 0.5;
// A queue is assumed to be idle for at least this share of the time, so that a backlog ends.
inline constexpr double least_spare_share = 0.01;

// The rate of stalls comes from samples, and the server's own queue is unknown. This factor covers
// both.
inline constexpr double safety_factor = 1.5;
// A request waits about as long to be sent as its reply waits to be read, but only the reply's wait
// is measured.
inline constexpr double lag_factor = 2 * safety_factor;
// A stall delays a cycle only if it covers one of these: the grant, the end of the hold, the reply
// to the release, and the end of the think time.
inline constexpr double wakes_per_cycle = 4;

// A gain is the factor by which a quiet host could have improved a value. Above these, the value is
// marked as a bound. Below them, two runs on a quiet host differ as much.
inline constexpr double marked_tps_gain = 1.02;
inline constexpr double marked_median_gain = 1.05;
inline constexpr double marked_tail_gain = 1.1;

// Above these, a reader would draw another conclusion, so a PASS gets a reservation.
inline constexpr double reserved_tps_gain = 1.1;
inline constexpr double reserved_median_gain = 1.25;

}  // namespace lockmark::noise

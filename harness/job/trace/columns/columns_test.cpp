// Choosing the columns of a trace.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "harness/job/trace/testing/read_text.hpp"

namespace lockmark::trace {
namespace {

using testing::HasSubstr;

constexpr const char* two_requests = "0 a 30000;50 b 20000;";

TEST(trace_columns, the_hold_is_the_end_minus_the_start) {
  EXPECT_EQ(rows_in("start,end,key\n2026-03-01T09:30:00.000Z,2026-03-01T09:30:00.030Z,a\n"
                    "2026-03-01T09:30:00.050Z,2026-03-01T09:30:00.070Z,b\n"),
            two_requests);
  EXPECT_EQ(rows_in("timestamp,start_ms,end_ms,key\n9,0,30,a\n9,50,70,b\n"), two_requests);
  EXPECT_EQ(rows_in("requested_at,acquired_at,released_at,key\n0,0.01,0.04,a\n0.05,0.08,0.1,b\n"),
            two_requests);
  EXPECT_EQ(rows_in("ts,key,took\n30,a,30\n70,b,20\n", "end=ts:ms,hold=took:ms"), two_requests);
}

TEST(trace_columns, a_mapping_selects_columns_by_name_or_number) {
  EXPECT_EQ(rows_in("x,30,a,0\ny,20,b,50\n", "time=4:ms,key=3,hold=2:ms"), two_requests);
  EXPECT_EQ(rows_in("Wann;\"Was, genau\";Dauer\n0;a;0,03\n0,05;b;0,02\n",
                    R"(time=wann,key="Was, genau",hold=3:s)"),
            two_requests);
  EXPECT_THAT(rows_in("time,key\n0,a\n", "hold=took"),
              HasSubstr("found no column took for the hold; the columns are time, key"));
}

TEST(trace_columns, a_doubt_is_an_error_with_a_mapping_that_works) {
  for (const std::string text : {
           "created_at,order_id,processing_ms\n0,a,30\n0.05,b,20\n",
           "time,key,latency\n0,a,30ms\n0.05,b,20ms\n",
           "time,key,hold\n0,a,30\n0.05,b,20\n",
           "time,key,duration_ms,lock_held_ms\n0,a,90,30\n0.05,b,90,20\n",
           "time,key,updated\n1772357400,a,1772357400.03\n1772357400.05,b,1772357400.07\n",
           "time,name,order_id,hold_ms\n0,checkout,a,30\n0.05,refund,b,20\n",
           "time,key,lock_name,hold_ms\n0,x,a,30\n0.05,y,b,20\n",
           "time,resource,order_id,hold_ms\n0,POST,a,30\n0.05,POST,b,20\n",
           "time,key,hold_ms\n500000000,a,30\n500000050,b,20\n",
           "created_at,key,time\n1772357400000,a,30ms\n1772357400050,b,20ms\n",
           "1772357400000,web,a,30\n1772357400050,web,b,20\n",
           "time,key,msg,hold_ms\n0,a,lock released,30\n0,x,cache miss,\n0.05,b,lock released,20\n",
           "time,key,op\n0,a,加锁\n0.03,a,解锁\n0.05,b,加锁\n0.07,b,解锁\n",
           "time,key,EXECTIME\n0,a,30\n0.05,b,20\n",
           "time,key,order_id,hold_ms\n0,order,a,30\n0.05,order,b,20\n",
           "time,lock,order_id,hold_ms\n0,true,a,30\n0.05,false,b,20\n",
           "time,cache.key,hold_ms\n0,a,30\n0.05,b,20\n",
           "msec,uri,request_time\n1772357400.000,a,0.030\n1772357400.050,b,0.020\n",
           "released_at,key,hold_ms\n0.03,a,30\n0.07,b,20\n",
           ("time,key,e\n0,a,acquire\n0,a,acquired\n0.03,a,release\n0.05,b,acquired\n"
            "0.07,b,release\n"),
           "time,key,op,hold_ms\n0,a,lock,1\n0.03,a,free,1\n0.05,b,lock,1\n0.07,b,free,1\n",
           "time,key,phase\n0,a,begin\n0.03,a,end\n0.05,b,begin\n0.07,b,end\n",
       }) {
    EXPECT_EQ(rows_as_suggested(text), two_requests) << text << description_of(text);
  }
}

TEST(trace_columns, the_name_of_an_operation_is_a_doubtful_key) {
  EXPECT_THAT(rows_in("time,name\n0,checkout\n1,checkout\n"), HasSubstr("may not be the key"));
  EXPECT_THAT(rows_in("time,name\n0,GET /a\n1,db.query\n"), HasSubstr("may not be the key"));
  EXPECT_EQ(suggestion_for("time,key,done\n0,a,0.03\n1,b,1.02\n"), "time=time,end=done,key=key");
}

TEST(trace_columns, a_column_can_be_ignored) {
  const std::string text = "time,key,render_ms\n0,a,30\n";
  EXPECT_THAT(rows_in(text), HasSubstr("hold=none"));
  EXPECT_EQ(rows_in(text, "hold=none"), "0 a -1;");
  EXPECT_EQ(rows_in("time,key,op\n0,a,lock\n1,a,unlock\n", "event=none"), "0 a -1;1000 a -1;");
}

TEST(trace_columns, other_columns_need_no_mapping) {
  for (const std::string text : {
           "time,name,hold_ms\n0,a,30\n0.05,b,20\n",
           "time,key,hold_ms,wait_ms,total_ms,user_id\n0,a,30,1,40,7\n0.05,b,20,2,30,8\n",
           "time,key,lock,hold_ms\n0,a,redis,30\n0.05,b,redis,20\n",
           "time,key,hold_ms,status\n0,a,30,acquired\n0.05,b,20,acquired\n",
           ("{\"ts\":0,\"key\":\"a\",\"hold_ms\":30}\n"
            "{\"time\":0.05,\"key\":\"b\",\"hold_us\":20000}"),
       }) {
    EXPECT_EQ(rows_in(text), two_requests) << text;
  }
  EXPECT_EQ(rows_in("time,key,request_id,ttl_ms\n0,a,r1,900\n1,a,r2,900\n"), "0 a -1;1000 a -1;");
}

TEST(trace_columns, times_of_day_can_pass_midnight) {
  const std::string expected = "0 a -1;2000 b -1;";
  EXPECT_EQ(rows_in("Date,Time,Key\n2026-03-01,23:59:59,a\n2026-03-02,00:00:01,b\n"), expected);
  EXPECT_EQ(rows_in("time,key\n23:59:59,a\n00:00:01,b\n"), expected);
}

TEST(trace_columns, columns_and_events_may_first_appear_late) {
  std::string banner;
  std::string plain;
  std::string acquires = "time,key,event\n";
  for (int n = 0; n < 5000; ++n) {
    banner += "{\"time\":0,\"msg\":\"starting\"}\n";
    plain += fmt::format("{{\"time\":{},\"key\":\"a\"}}\n", n);
    acquires += fmt::format("{},k{},acquire\n", n, n);
  }
  EXPECT_THAT(description_of(banner + plain), HasSubstr("skipped 5,000 rows: no key"));
  EXPECT_THAT(description_of(plain + R"({"time":5000,"key":"a","hold_ms":7})"),
              HasSubstr("median 7 ms"));
  EXPECT_EQ(suggestion_for(plain + R"({"time":5000,"key":"a","took_ms":7})"),
            "time=time,key=key,hold=took_ms:ms");
  EXPECT_EQ(suggestion_for(acquires + "5000,k4999,release\n"), "time=time,key=key,event=event");
}

TEST(trace_columns, failed_requests_are_reported) {
  const std::string text =
      "time,key,hold_ms,success\n0,a,30,true\n0.02,a,0,false\n0.05,b,20,true\n";
  EXPECT_THAT(description_of(text),
              HasSubstr("failed attempts are replayed like the others (1 row)"));
  EXPECT_EQ(rows_in(text, "outcome=success"), two_requests);
}

TEST(trace_columns, a_resource_is_as_doubtful_as_a_name) {
  for (const std::string text : {
           "time,Resource,hold_ms,order_id\n0,GET /orders,30,a\n0.05,POST /pay,20,b\n",
           "time,resource_id,hold_ms,order_id\n0,GET /v1/x,30,a\n0.05,PUT /v1/y,20,b\n",
           "time,resource,hold_ms,shard_key\n0,db.query,30,a\n0.05,db.commit,20,b\n",
       }) {
    EXPECT_EQ(rows_as_suggested(text), two_requests) << text;
  }
  EXPECT_THAT(rows_in("time,resource\n0,GET /a\n1,GET /b\n"), HasSubstr("routes or operations"));
  std::string tables = "time,resource,item\n";
  for (int n = 0; n < 8; ++n) tables += fmt::format("{0},table{1},i{0}\n", n, n % 2);
  EXPECT_EQ(suggestion_for(tables), "time=time,key=item,hold=none");
  EXPECT_EQ(rows_in("time,resource,hold_ms,user_id\n0,a,30,7\n0.05,b,20,8\n"), two_requests);
}

TEST(trace_columns, a_duration_that_cannot_be_read_is_a_doubt) {
  const std::string text = "time,key,event.duration\n0,a,a few seconds\n";
  EXPECT_THAT(rows_in(text), HasSubstr("'event.duration' is named like a duration"));
  EXPECT_EQ(rows_as_suggested(text), "0 a -1;");
  EXPECT_EQ(rows_in("time,key,runtime,log_time\n0,a,go,2026-03-01T09:30:00Z\n"), "0 a -1;");
  std::string log;
  for (int n = 0; n < 2001; ++n) log += fmt::format("{{\"time\":{},\"key\":\"a\"}}\n", n);
  EXPECT_EQ(suggestion_for(log + R"({"time":2001,"key":"a","took_ms":"<1"})"),
            "time=time,key=key,hold=none");
}

TEST(trace_columns, a_wait_is_not_suggested_as_the_hold) {
  for (const std::string wait : {"acquire_duration_ms", "lockAcquisitionMs", "WAITTIME_MS"}) {
    const std::string text = fmt::format("time,key,{},work_ms\n0,a,1,30\n0.05,b,2,20\n", wait);
    EXPECT_EQ(rows_as_suggested(text), two_requests) << wait;
    EXPECT_THAT(rows_in(text), HasSubstr(fmt::format("the durations are 'work_ms', '{}'", wait)));
  }
  EXPECT_EQ(rows_as_suggested("time,key,acquire_to_release_ms\n0,a,30\n0.05,b,20\n"), two_requests);
}

TEST(trace_columns, compact_times_are_dates) {
  for (const std::string text : {
           "time,key\n20260301235959,a\n20260302000001,b\n",
           "time,key\n20260301235959.25,a\n20260302000001.25,b\n",
           "time_ms,key\n20260301235959250,a\n20260302000001250,b\n",
           "time,key\n20260301T235959Z,a\n20260302T010001+0100,b\n",
           "date,time,key\n20260301,23:59:59,a\n20260302,00:00:01,b\n",
       }) {
    EXPECT_EQ(rows_in(text), "0 a -1;2000 b -1;") << text;
  }
  EXPECT_THAT(description_of("time,key\n20260301093000,a\n20260301093001,b\n", "time=time:ns"),
              testing::AllOf(HasSubstr("look like YYYYMMDDhhmmss"),
                             HasSubstr("more than 10 million per second")));
  // A monotonic clock can look like a date by chance.
  EXPECT_EQ(rows_in("time_ns,key\n20260301093000,a\n20260351093000,b\n"), "0 a -1;50 b -1;");
}

TEST(trace_columns, a_spreadsheet_counts_days) {
  const std::string text = "time,key,hold_ms\n46400.500000579,b,20\n46400.5,a,30\n";
  EXPECT_EQ(suggestion_for(text), "time=time:d,key=key,hold=hold_ms:ms");
  EXPECT_EQ(rows_as_suggested(text), two_requests);
  EXPECT_EQ(rows_as_suggested("start,end,key\n46400.500000000,46400.500000347,a\n"
                              "46400.500000579,46400.500000810,b\n"),
            two_requests);
}

TEST(trace_columns, grouped_digits_are_read_if_the_column_is_clear) {
  const std::string text = "time,key,event.duration\n0,a,\"30,000,000\"\n0.05,b,\"950,000\"\n";
  EXPECT_EQ(rows_as_suggested(text), "0 a 30000;50 b 950;");
  EXPECT_EQ(rows_in("time;key;hold_us\n0;a;30.000,0\n0,05;b;20.000\n"), two_requests);
  EXPECT_THAT(rows_in("time;key;hold_us\n0;a;1.000.000\n1;b;0.5\n"), HasSubstr("t:2: hold"));
}

TEST(trace_columns, a_mark_that_may_group_digits_is_a_doubt) {
  for (const std::string text : {
           "time;key;hold_us\n0;a;30.000\n0,05;b;20.000\n",
           "time_ms;key;hold_us\n0;a;30.000\n50;b;20.000\n",
           "time_ms;key;hold_ms\n0;a;30.000\n50;b;20.000\n",
           "time,key,hold_us\n0,a,\"30,000\"\n0.05,b,\"20,000\"\n",
           "time\tkey\thold_us\n0\ta\t30,000\n0.05\tb\t20,000\n",
       }) {
    EXPECT_EQ(rows_as_suggested(text), two_requests) << text;
  }
  const std::string fine = "time,key,hold_us\n0,a,30.000\n";
  EXPECT_THAT(rows_in(fine), HasSubstr("thousands separator"));
  EXPECT_EQ(rows_in(fine, "decimal=point"), "0 a 30;");
  EXPECT_EQ(rows_in(fine, "decimal=comma"), "0 a 30000;");
  EXPECT_EQ(rows_in("time,key,hold_ms\n0,a,30.000\n0.05,b,20.000\n"), two_requests);
  EXPECT_EQ(rows_in("time;key;hold_ms\n0;a;30,000\n0,05;b;20,000\n"), two_requests);
  EXPECT_EQ(rows_in("time;key;hold_ms\n0;a;30.000\n0.05;b;20.0\n"), two_requests);
  std::string late = "time;key;hold_us\n";
  for (int n = 0; n < 2000; ++n) late += fmt::format("{};a;900\n", n);
  EXPECT_THAT(rows_in(late + "2000;a;1.040\n"), HasSubstr("t:2002: hold: '1.040' may have"));
}

}  // namespace
}  // namespace lockmark::trace

#include "cli/commands/diagnose/doctor_jobs.h"

#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

DoctorFacts facts_with_failing_jobs() {
  DoctorFacts facts;
  facts.nodes.push_back({"server-2", MetricReadings(R"(
conclave_background_failing_seconds{name="deadlines"} 59
conclave_background_failing_seconds{name="keyring"} 180
conclave_background_failing_seconds 500
)")});
  return facts;
}

TEST(DoctorJobs, only_a_job_that_has_failed_for_a_minute_is_reported) {
  const Finding expected{false,
                         "The background job keyring on server-2 has been failing for 3 min. That "
                         "node logs the error once a minute.",
                         "conclave monitor"};
  EXPECT_EQ(diagnose(facts_with_failing_jobs()), std::vector{expected});
}

TEST(DoctorJobs, without_a_leader_no_job_is_reported) {
  DoctorFacts facts = facts_with_failing_jobs();
  facts.has_leader = false;
  EXPECT_TRUE(job_findings(facts).empty());
}

}  // namespace
}  // namespace conclave::cli

// What `conclave doctor` says about backups and replica verification.

#include "cli/commands/diagnose/doctor_backups.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace conclave::cli::doctor_backups_test {

using Findings = std::vector<Finding>;

api::BackupReport good_backups() {
  return {.enabled = true,
          .server = "server-2",
          .last = api::BackupSummary{},
          .age_seconds = 7200,
          .restorable_until = "2026-12-27T03:14:00Z",
          .lag_seconds = 4};
}

api::VerificationReport verified(std::string_view result, std::uint64_t age_seconds) {
  return {.interval = "24h0m0s",
          .is_available = true,
          .last = api::Verdict{.result = std::string(result)},
          .summary = "Summary.",
          .advice = "Advice.",
          .passed_at = "2026-12-27T03:14:00Z",
          .age_seconds = age_seconds};
}

TEST(DoctorBackups, good_backups_are_a_line_and_no_finding) {
  EXPECT_EQ(backup_findings(good_backups()), Findings{});
  EXPECT_EQ(backup_line(good_backups()),
            "Backups: the last good snapshot is 2 hours old; restorable until 4 seconds ago.");
  EXPECT_EQ(backup_findings({.enabled = true}), Findings{});
  EXPECT_EQ(backup_line({.enabled = true}), "Backups: no snapshot yet.");
}

TEST(DoctorBackups, a_failure_becomes_urgent_when_it_lasts) {
  api::BackupReport report = good_backups();
  report.error = "disk\nfull";
  EXPECT_EQ(backup_findings(report),
            (Findings{{false,
                       "Backups are failing on server-2: disk\\nfull. A total loss would cost the "
                       "writes of the last 4 seconds. Check the destination and its credentials.",
                       "conclave backup status"}}));
  report.is_lagging = true;
  const Findings lasting = backup_findings(report);
  ASSERT_EQ(lasting.size(), 1U);
  EXPECT_TRUE(lasting[0].is_urgent);
}

TEST(DoctorBackups, lag_without_an_error_says_what_is_at_risk) {
  api::BackupReport report = good_backups();
  report.is_lagging = true;
  report.lag_seconds = 600;
  const Findings found = backup_findings(report);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_TRUE(found[0].is_urgent);
  EXPECT_TRUE(found[0].problem.contains("the writes of the last 10 minutes")) << found[0].problem;
}

TEST(DoctorBackups, backups_that_never_succeeded_are_urgent) {
  const Findings found = backup_findings(
      {.enabled = true, .age_seconds = 54000, .is_overdue = true, .error = "no such bucket"});
  ASSERT_EQ(found.size(), 2U);
  EXPECT_TRUE(found[0].problem.contains("failing: no such bucket. Nothing can be restored yet."));
  EXPECT_EQ(found[1], (Finding{true, "Backups began 15 hours ago, but no snapshot has succeeded.",
                               "conclave backup now"}));
}

TEST(DoctorVerification, is_overdue_after_two_intervals_and_an_hour) {
  EXPECT_EQ(verification_findings(verified("passed", 49 * 3600)), Findings{});
  EXPECT_EQ(verification_findings(verified("incomplete", 25 * 3600)), Findings{});
  EXPECT_EQ(
      verification_findings(verified("incomplete", 49 * 3600 + 1)),
      (Findings{{false, "No verification of all replicas has passed for 2 days. Summary. Advice.",
                 "conclave operator verify"}}));
  api::VerificationReport never = {
      .interval = "1h0m0s", .is_available = true, .age_seconds = 4 * 3600};
  EXPECT_EQ(verification_findings(never).size(), 1U);
  never.age_seconds = UINT64_MAX;
  EXPECT_EQ(verification_findings(never).size(), 1U);
}

TEST(DoctorVerification, is_never_overdue_without_a_schedule) {
  api::VerificationReport report = verified("passed", 1000 * 3600);
  report.interval = "0s";
  EXPECT_EQ(verification_findings(report), Findings{});
  EXPECT_EQ(verification_line(report), "Replicas: all agreed 41 days ago.");
  report.interval = "24h0m0s";
  report.is_available = false;
  EXPECT_EQ(verification_findings(report), Findings{});
}

TEST(DoctorVerification, a_difference_is_reported_even_without_a_schedule) {
  api::VerificationReport report = verified("differed", 60);
  report.interval = "0s";
  EXPECT_EQ(
      verification_findings(report),
      (Findings{{false, "The last verification found a replica that differed. Summary. Advice.",
                 "conclave operator verify"}}));
}

TEST(DoctorVerification, a_new_cluster_is_told_when_its_first_is_due) {
  EXPECT_EQ(verification_line(
                {.interval = "24h0m0s", .is_available = true, .next_at = "2026-12-28T03:14:00Z"}),
            "Replicas: the first verification is due at 2026-12-28T03:14:00Z.");
}

}  // namespace conclave::cli::doctor_backups_test

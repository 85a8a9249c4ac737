#include "cli/commands/diagnose/doctor_jobs.h"

#include <fmt/format.h>

#include <chrono>

#include "base/core/printable.h"
#include "base/jobs/job.h"

namespace conclave::cli {

std::vector<Finding> job_findings(const DoctorFacts& facts) {
  std::vector<Finding> findings;
  if (!facts.has_leader || !facts.cut_off.empty()) return findings;
  for (const NodeState& node : facts.nodes) {
    for (const auto& [_, reading] : node.metrics.of("conclave_background_failing_seconds")) {
      const auto name = reading.labels.find("name");
      const std::chrono::duration<double> failing_for(reading.value);
      if (name == reading.labels.end() || failing_for < lasting_job_failure) continue;
      findings.push_back(
          {.problem = fmt::format("The background job {} on {} has been failing for {:.0f} min. "
                                  "That node logs the error once a minute.",
                                  printable(name->second), printable(node.name),
                                  failing_for / std::chrono::minutes(1)),
           .command = "conclave monitor"});
    }
  }
  return findings;
}

}  // namespace conclave::cli

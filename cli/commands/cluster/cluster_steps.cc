#include "cli/commands/cluster/cluster_steps.h"

#include <fmt/format.h>

#include <thread>
#include <utility>

#include "api/codec/writer.h"
#include "api/model/security_step.h"
#include "base/run/clock.h"

namespace conclave::cli {
namespace {

constexpr const char* security_path = "/v1/operator/security";
constexpr Nanos poll_interval = std::chrono::milliseconds(200);
/// Request timeout: a restarting agent may accept a request and never respond.
constexpr Nanos request_max = std::chrono::seconds(10);
constexpr std::size_t names_max = 10;

void add_name(std::string& names, std::size_t& count, const std::string& name) {
  if (++count > names_max) return;
  names += (names.empty() ? "" : ", ") + name;
}

std::string finish_names(std::string names, std::size_t count) {
  if (count > names_max) names += fmt::format(" and {} more", count - names_max);
  return names;
}

/// Outcome of a request. Unless `is_final` is set, a failure can be retried.
struct Try {
  Result<void> result;
  bool is_final = false;
};

Try request_step(const AgentClient& client, api::SecurityStep step) {
  api::ClientRequest request =
      client.request("PUT", security_path, {},
                     api::to_json(api::SecurityChange{std::string(api::step_text(step))}));
  request.timeout = request_max;
  const auto answer = client.send(request);
  if (!answer) return {std::unexpected(answer.error())};
  if (answer->status == 200) return {};
  return {std::unexpected(unexpected_response(*answer)), answer->status < 500};
}

}  // namespace

Result<api::SecurityReport> read_security_report(const AgentClient& client) {
  api::ClientRequest request = client.request("GET", security_path);
  request.timeout = request_max;
  CONCLAVE_TRY_ASSIGN(const api::ClientResponse answer, client.send(request));
  if (answer.status == 404) {
    return fail(ErrorCode::denied,
                "this cluster does not support `cluster secure` yet: upgrade all servers to this "
                "version first");
  }
  if (answer.status >= 400 && answer.status < 500) {
    return fail(ErrorCode::denied, unexpected_response(answer).message);
  }
  if (answer.status != 200) return std::unexpected(unexpected_response(answer));
  return decode_answer<api::SecurityReport>(answer.body);
}

Result<api::SecurityStep> step_of(const api::SecurityReport& report) {
  if (const auto step = api::parse_step(report.step)) return *step;
  return fail(ErrorCode::failed, "the servers run a newer version than this program: step " +
                                     report.step + " is unknown here");
}

std::string missing_nodes(const api::SecurityReport& report) {
  std::string names;
  std::size_t count = 0;
  for (const api::NodeSecurityReport& node : report.nodes) {
    if (node.status != "alive") {
      add_name(names, count, fmt::format("{} ({})", node.name, node.status));
    }
  }
  return finish_names(std::move(names), count);
}

std::string lagging_nodes(const api::SecurityReport& report) {
  std::string names;
  std::size_t count = 0;
  for (const api::NodeSecurityReport& node : report.nodes) {
    if (node.status != "alive" || (node.step == report.step && node.problem.empty())) continue;
    add_name(names, count, node.problem.empty() ? node.name : node.name + ": " + node.problem);
  }
  return finish_names(std::move(names), count);
}

Result<void> take_step(const AgentClient& client, api::SecurityStep target, Nanos timeout) {
  const Clock& clock = system_clock();
  const Nanos deadline = clock.boot_now() + timeout;
  for (;;) {
    std::string waits_for;
    const auto report = read_security_report(client);
    if (!report) {
      if (report.error().code == ErrorCode::denied) return std::unexpected(report.error());
      waits_for = report.error().message;
    } else if (report->step != api::step_text(target)) {
      const Try attempt = request_step(client, target);
      if (attempt.is_final) return attempt.result;
      if (attempt.result) continue;
      waits_for = attempt.result.error().message;
    } else if (report->is_done) {
      return {};
    } else {
      waits_for = lagging_nodes(*report);
    }
    if (clock.boot_now() >= deadline) {
      return fail(ErrorCode::unavailable,
                  waits_for.empty() ? "some nodes have not responded yet" : waits_for);
    }
    std::this_thread::sleep_for(poll_interval);
  }
}

}  // namespace conclave::cli

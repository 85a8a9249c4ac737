#include <fmt/format.h>
#include <unistd.h>

#include <iostream>
#include <thread>

#include "api/codec/writer.h"
#include "api/model/verification.h"
#include "base/core/printable.h"
#include "base/run/clock.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/columns.h"
#include "cli/commands/commands.h"

namespace conclave::cli {
namespace {

constexpr std::string_view operator_verify_usage = R"(Usage: conclave operator verify [flags]

  Checks that all servers have the same state, and waits for the result. A server that differs
  from the majority keeps its files as evidence and receives the state again.

  Exit codes: 0 all servers agree; 1 error; 2 a difference or damage was found; 3 some servers
  could not be checked, or with -status, no verification has ended yet.

      $ conclave operator verify
      $ conclave operator verify -status -format=json)";

constexpr const char* verification_path = "/v1/operator/verification";
constexpr int exit_replicas_differ = 2;
constexpr int exit_not_verified = 3;
constexpr Nanos verification_poll_interval = std::chrono::milliseconds(200);
constexpr Nanos verification_request_timeout = std::chrono::seconds(10);
/// The server that answers may be the one that restarts to replace its state.
constexpr Nanos verification_outage_max = std::chrono::minutes(2);
/// Such a server reopens its port at once.
constexpr Nanos verification_refusal_max = std::chrono::seconds(15);

bool is_worth_waiting(const Error& error, Nanos outage) {
  if (error.message.contains("Permission denied")) return false;
  const bool is_refused = error.message.contains("connection refused");
  return outage < (is_refused ? verification_refusal_max : verification_outage_max);
}

Result<api::VerificationReport> poll_verification(const AgentClient& client) {
  api::ClientRequest request = client.request("GET", verification_path);
  request.timeout = verification_request_timeout;
  CONCLAVE_TRY_ASSIGN(const api::ClientResponse response, client.send(request));
  if (response.status != 200) return std::unexpected(unexpected_response(response));
  return decode_answer<api::VerificationReport>(response.body);
}

/// Begins a verification, or joins the running one, and returns the report with its verdict.
Result<api::VerificationReport> verify_and_wait(Terminal& terminal, const AgentClient& client) {
  CONCLAVE_TRY_ASSIGN(const std::string body, client.expect_ok("PUT", verification_path));
  Result<api::VerificationReport> report = decode_answer<api::VerificationReport>(body);
  if (!report || !report->running) return report;
  const std::uint64_t number = report->running->number;
  const bool is_live = &terminal.err == &std::cerr && ::isatty(STDERR_FILENO) == 1;
  const auto show = [&](const std::string& line) {
    if (is_live) terminal.err << "\r\x1b[K" << line << std::flush;
  };
  Nanos answered_at = system_clock().boot_now();
  while (!report || !report->last || report->last->number < number) {
    const Nanos now = system_clock().boot_now();
    if (report) {
      answered_at = now;
      show(fmt::format("Verifying: {}%", report->running ? report->running->percent : 0));
    } else if (is_worth_waiting(report.error(), now - answered_at)) {
      show("Verifying: waiting for the server to answer");
    } else {
      break;
    }
    std::this_thread::sleep_for(verification_poll_interval);
    report = poll_verification(client);
  }
  show("");
  return report;
}

void print_verdict(std::ostream& out, const api::VerificationReport& report) {
  const api::Verdict& verdict = *report.last;
  out << fmt::format("Verification {} at index {}, {}: {}\n\n", verdict.number, verdict.index,
                     printable(report.ended_at), printable(verdict.result));
  std::vector<std::vector<std::string>> rows = {
      {"Server", "Voter", "Status", "Rows", "Digest", "Version"}};
  std::string findings;
  for (const api::VerifiedServer& server : verdict.servers) {
    rows.push_back({server.name, server.is_voter ? "true" : "false", server.status,
                    server.digest.empty() ? "" : std::to_string(server.rows), server.digest,
                    server.version});
    if (!server.problem.empty()) findings += printable(server.name + ": " + server.problem) + "\n";
    for (const api::DifferingRange& range : server.ranges) {
      findings += printable(server.name + ": " + api::range_text(range)) + "\n";
    }
  }
  out << align_columns(std::move(rows)) << "\n";
  if (!findings.empty()) out << findings << "\n";
  out << printable(report.summary) << "\n";
  if (!report.advice.empty()) out << printable(report.advice) << "\n";
}

void print_verification(std::ostream& out, const api::VerificationReport& report) {
  if (report.last) {
    print_verdict(out, report);
  } else {
    out << "No verification has ended yet.\n";
  }
  if (report.running) {
    out << fmt::format("Verification {} has been running since {}: {}%\n", report.running->number,
                       printable(report.running->began_at), report.running->percent);
  } else if (!report.is_available) {
    out << "Verification needs feature level 8: see `conclave operator feature-level`.\n";
  } else if (!report.next_at.empty()) {
    out << "The next one is due at " << printable(report.next_at) << ".\n";
  }
}

int verification_exit_code(const api::VerificationReport& report) {
  if (!report.last || report.last->result == api::verification_result::incomplete) {
    return exit_not_verified;
  }
  return report.last->result == api::verification_result::passed ? exit_ok : exit_replicas_differ;
}

}  // namespace

int run_operator_verify(Terminal& terminal, const Arguments& arguments) {
  auto command = begin_client_command(
      terminal, operator_verify_usage,
      {{"format", false, "output format: pretty or json"},
       {"status", true, "show the last result instead of starting a verification"}},
      arguments);
  if (command.exit_code) return *command.exit_code;
  if (const auto alone = refuse_arguments(*command.flags); !alone) {
    return complain(terminal, alone.error().message);
  }
  const std::string format = command.flags->value("format").value_or("pretty");
  if (format != "pretty" && format != "json") {
    return complain(terminal, "-format takes pretty or json, not " + in_quotes(format));
  }
  const auto report = command.flags->is_on("status") ? poll_verification(*command.client)
                                                     : verify_and_wait(terminal, *command.client);
  if (!report) return complain_of_error(terminal, report.error().message);
  if (format == "json") {
    terminal.out << api::to_json(*report) << "\n";
  } else {
    print_verification(terminal.out, *report);
  }
  return verification_exit_code(*report);
}

}  // namespace conclave::cli

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "agent/checks/docker_output.h"
#include "agent/checks/probes.h"
#include "agent/rules/output.h"
#include "api/codec/json_value.h"
#include "api/codec/writer.h"
#include "api/http/client.h"
#include "api/http/target.h"
#include "base/run/clock.h"
#include "base/run/sleep.h"

namespace conclave::agent {

namespace {

constexpr std::string_view engine_socket = "unix:///var/run/docker.sock";
/// Limit for the engine's own responses. The output of a command may have any length.
constexpr std::uint64_t answer_bytes_max = 1 << 20;
constexpr std::size_t docker_frame_head_bytes = 8;
constexpr Nanos poll_interval = std::chrono::milliseconds(100);

/// Calls the engine's API. Any status except 2xx is an error with the engine's message. With
/// `output`, the body of the response goes there.
// NOLINTNEXTLINE(*-coroutine-parameters): a loop outlives its tasks.
Task<Result<std::string>> call_engine(Loop& loop, std::string engine, std::string method,
                                      std::string target, std::string body, Nanos timeout,
                                      DockerOutput* output = nullptr) {
  api::ClientRequest request;
  request.method = std::move(method);
  if (engine.starts_with("unix://")) {
    request.url = std::move(engine);
    request.target = std::move(target);
  } else {
    request.url = engine + target;
  }
  if (!body.empty()) request.headers.push_back({"Content-Type", "application/json"});
  request.body = std::move(body);
  request.timeout = timeout;
  request.body_bytes_max = answer_bytes_max;
  if (output != nullptr) {
    request.body_sink = [output](std::string_view bytes) -> Result<void> {
      output->take(bytes);
      return {};
    };
  }
  auto response = co_await api::http_call(loop, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  if (response->status / 100 != 2) {
    const auto json = api::parse_json(response->body);
    const api::JsonValue* message = json ? json->find("message") : nullptr;
    const std::string* text = message != nullptr ? message->if_string() : nullptr;
    co_return fail(ErrorCode::failed,
                   fmt::format("{} {}", response->status, text ? *text : response->body));
  }
  co_return std::move(response->body);
}

/// A string member of a JSON object; "" if it is missing or not a string.
std::string text_member(std::string_view json, std::string_view name) {
  const auto value = api::parse_json(json);
  const api::JsonValue* member = value ? value->find(name) : nullptr;
  const std::string* text = member != nullptr ? member->if_string() : nullptr;
  return text != nullptr ? *text : "";
}

/// nullopt while the command runs.
std::optional<std::int64_t> exit_code(std::string_view json) {
  const auto value = api::parse_json(json);
  const api::JsonValue* running = value ? value->find("Running") : nullptr;
  if (running != nullptr && running->if_bool() != nullptr && *running->if_bool()) {
    return std::nullopt;
  }
  const api::JsonValue* member = value ? value->find("ExitCode") : nullptr;
  std::int64_t code = 0;
  if (member == nullptr || !member->to_i64(code)) return std::nullopt;
  return code;
}

/// The engine may close the output before it has the exit code.
// NOLINTNEXTLINE(*-coroutine-parameters): a loop outlives its tasks.
Task<Result<std::int64_t>> wait_for_exit_code(Loop& loop, std::string engine, std::string target,
                                              Nanos timeout) {
  const Nanos deadline = system_clock().boot_now() + timeout;
  for (;;) {
    const auto state = co_await call_engine(loop, engine, "GET", target, "", timeout);
    if (!state) co_return std::unexpected(state.error());
    if (const auto code = exit_code(*state)) co_return *code;
    if (system_clock().boot_now() + poll_interval > deadline) {
      co_return fail(ErrorCode::failed, "the Docker daemon returned no exit code");
    }
    co_await sleep_for(loop, poll_interval);
  }
}

CheckResult docker_failed(std::string_view what, const std::string& why) {
  return {CheckStatus::critical, fmt::format("{}: {}", what, why)};
}

/// True if `head` may be the first bytes of a frame.
bool begins_frame(std::string_view head) {
  return static_cast<unsigned char>(head.front()) <= 2 &&
         std::ranges::all_of(head.substr(1, 3), [](char c) { return c == '\0'; });
}

CheckStatus status_of_exit_code(std::int64_t code) {
  if (code == 0) return CheckStatus::passing;
  return code == 1 ? CheckStatus::warning : CheckStatus::critical;
}

std::string exec_body(const api::CheckDefinition& check) {
  std::string body;
  api::JsonObject object(body);
  object.add("AttachStdin", false);
  object.add("AttachStdout", true);
  object.add("AttachStderr", true);
  object.add("Tty", false);
  object.add("Cmd", check.args);
  object.end();
  return body;
}

}  // namespace

std::string docker_engine() {
  const char* host = std::getenv("DOCKER_HOST");
  if (host == nullptr || *host == '\0') return std::string(engine_socket);
  const std::string_view text(host);
  constexpr std::string_view tcp = "tcp://";
  return text.starts_with(tcp) ? fmt::format("http://{}", text.substr(tcp.size()))
                               : std::string(text);
}

void DockerOutput::take(std::string_view bytes) {
  while (!bytes.empty()) {
    if (plain_ || left_ > 0) {
      const std::string_view output = plain_ ? bytes : bytes.substr(0, left_);
      keep(output);
      bytes.remove_prefix(output.size());
      if (!plain_) left_ -= output.size();
      continue;
    }
    head_ += bytes.front();
    bytes.remove_prefix(1);
    if (!begins_frame(head_)) {
      plain_ = true;
      keep(std::exchange(head_, {}));
    } else if (head_.size() == docker_frame_head_bytes) {
      for (const char byte : head_.substr(4)) left_ = left_ << 8 | static_cast<unsigned char>(byte);
      head_.clear();
    }
  }
}

void DockerOutput::keep(std::string_view output) {
  size_ += output.size();
  tail_ += output;
  if (tail_.size() > 2 * kept_max_) tail_.erase(0, tail_.size() - kept_max_);
}

std::string DockerOutput::text() const {
  std::string text = tail_ + head_;
  if (text.size() > kept_max_) text.erase(0, text.size() - kept_max_);
  return script_output(std::move(text), size_ + head_.size());
}

// NOLINTNEXTLINE(*-coroutine-parameters): a loop outlives its tasks.
Task<CheckResult> probe_docker(Loop& loop, api::CheckDefinition check, std::uint64_t output_max,
                               std::string engine) {
  const Nanos timeout = timeout_of(check, program_timeout);
  const std::string container = api::percent_encode(check.docker_container_id);
  auto created = co_await call_engine(loop, engine, "POST", "/containers/" + container + "/exec",
                                      exec_body(check), timeout);
  if (!created)
    co_return docker_failed("Unable to create the exec instance", created.error().message);
  const std::string id = text_member(*created, "Id");
  if (id.empty())
    co_return docker_failed("Unable to create the exec instance",
                            "the Docker daemon returned no exec ID");
  DockerOutput output(output_max);
  auto ran = co_await call_engine(loop, engine, "POST", "/exec/" + id + "/start",
                                  R"({"Detach":false,"Tty":false})", timeout, &output);
  if (!ran) co_return docker_failed("Unable to start the exec instance", ran.error().message);
  const auto code = co_await wait_for_exit_code(loop, engine, "/exec/" + id + "/json", timeout);
  if (!code) co_return docker_failed("Unable to inspect the exec instance", code.error().message);
  co_return CheckResult{status_of_exit_code(*code), output.text()};
}

}  // namespace conclave::agent

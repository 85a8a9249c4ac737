#include "cli/commands/diagnose/why_sentences.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "base/core/host_port.h"
#include "base/core/printable.h"
#include "base/core/text.h"
#include "base/core/utc.h"
#include "cli/commands/client_flags.h"
#include "cli/commands/humanize.h"

namespace conclave::cli {
namespace {

constexpr std::string_view agent_check = "serfHealth";
constexpr std::string_view node_maintenance = "_node_maintenance";
constexpr std::string_view service_maintenance = "_service_maintenance:";
/// Of checks that are told about, and of bytes of what each says.
constexpr std::size_t told_checks_max = 5;
constexpr std::size_t told_output_max = 240;
constexpr std::size_t told_events_max = 5;

bool fails(const api::HealthCheck& check) { return check.status != "passing"; }

bool is_critical(const api::ServiceEntry& instance) {
  return std::ranges::any_of(instance.checks,
                             [](const auto& check) { return check.status == "critical"; });
}

/// On one line, and not too long.
std::string quote_output(std::string_view output) {
  std::string text;
  for (const char c : trim_spaces(output)) {
    const bool is_space = c == ' ' || c == '\n' || c == '\r' || c == '\t';
    if (!is_space) text += c;
    if (is_space && !text.ends_with(' ')) text += ' ';
  }
  if (text.empty()) return "and says nothing";
  if (text.size() > told_output_max) {
    // Not within a character.
    std::size_t end = told_output_max;
    while ((static_cast<unsigned char>(text[end]) & 0xC0) == 0x80) --end;
    text = text.substr(0, end) + "…";
  }
  return fmt::format("and says \"{}\"", printable(text));
}

std::string ago(const HistoryEvent& event, const WhyContext& context) {
  const auto time = parse_utc(event.time);
  return time ? time_in_words(std::max(context.now - *time, Nanos{})) + " ago" : "some time ago";
}

/// ", since 2026-03-01T10:00:00Z (5 minutes ago)"; "" for nullptr: that is not known.
std::string since(const HistoryEvent* event, const WhyContext& context) {
  const auto time = event == nullptr ? refuse("") : parse_utc(event->time);
  if (!time) return "";
  return fmt::format(", since {} ({})", format_utc(std::chrono::floor<std::chrono::seconds>(*time)),
                     ago(*event, context));
}

/// The events after which a check had another status than before.
std::vector<const HistoryEvent*> status_changes(const WhyContext& context) {
  std::map<std::pair<std::string, std::string>, std::string> statuses;
  std::vector<const HistoryEvent*> changes;
  for (const HistoryEvent& event : context.events) {
    if (event.kind != "check" || event.change != "set") continue;
    std::string& status = statuses[{event.object.node, event.object.check_id}];
    if (std::exchange(status, event.object.status) != event.object.status) {
      changes.push_back(&event);
    }
  }
  return changes;
}

/// The event that gave a check its present status.
const HistoryEvent* cause_of(const api::HealthCheck& check, const WhyContext& context) {
  const HistoryEvent* last = nullptr;
  for (const HistoryEvent* event : status_changes(context)) {
    const ChangedObject& object = event->object;
    if (object.node == check.node && object.check_id == check.check_id) last = event;
  }
  return last != nullptr && last->object.status == check.status ? last : nullptr;
}

/// ` What happened: "port" on host-7 turned critical 5 minutes ago, passing 3 minutes ago.`
std::string tell_events(const WhyContext& context) {
  const std::vector<const HistoryEvent*> changes = status_changes(context);
  std::string text;
  const std::size_t first = changes.size() - std::min(changes.size(), told_events_max);
  for (std::size_t n = first; n < changes.size(); ++n) {
    const ChangedObject& object = changes[n]->object;
    text +=
        fmt::format("{}\"{}\" on {} turned {} {}", n == first ? "" : "; ",
                    printable(object.name.empty() ? object.check_id : object.name),
                    printable(object.node), printable(object.status), ago(*changes[n], context));
  }
  return text.empty() ? "" : fmt::format(" What happened: {}.", text);
}

/// Why one check fails. `whose`: "web-2 on host-7".
std::string tell_check(const api::HealthCheck& check, const std::string& whose,
                       const WhyContext& context) {
  const std::string when = since(cause_of(check, context), context);
  if (check.check_id == agent_check) {
    return fmt::format("The agent of {} does not answer{}.", printable(check.node), when);
  }
  const bool is_for_service = check.check_id.starts_with(service_maintenance);
  if (is_for_service || check.check_id == node_maintenance) {
    const std::string command =
        is_for_service ? " -service=" + shell_word(check.service_id) : std::string();
    return fmt::format(
        "{} is in maintenance mode{}: \"{}\". `conclave maint -disable{}` on {} ends it.", whose,
        when, printable(check.notes), command, printable(check.node));
  }
  const std::string& name = check.name.empty() ? check.check_id : check.name;
  return fmt::format("{} fails: its check \"{}\" is {}{}, {}.", whose, printable(name),
                     printable(check.status), when,
                     check.type == "ttl" && check.output.empty()
                         ? "and nobody has reported otherwise"
                         : quote_output(check.output));
}

/// Sentences, the critical checks first.
class Checks {
 public:
  explicit Checks(const WhyContext& context) : context_(context) {}

  void add(const api::HealthCheck& check, const std::string& whose) {
    // One of a node is in the list of each of its instances.
    if (!fails(check) || !seen_.insert(check.node + '\0' + check.check_id).second) return;
    auto& list = check.status == "critical" ? critical_ : others_;
    list.push_back(tell_check(check, whose, context_));
  }
  std::string text() const {
    std::string text;
    std::size_t told = 0;
    for (const auto* list : {&critical_, &others_}) {
      for (const std::string& sentence : *list) {
        if (told++ < told_checks_max) text += " " + sentence;
      }
    }
    if (told > told_checks_max) {
      text += fmt::format(" {} more checks fail.", told - told_checks_max);
    }
    return told == 0 ? "" : text + tell_events(context_);
  }

 private:
  const WhyContext& context_;
  std::set<std::string> seen_;
  std::vector<std::string> critical_;
  std::vector<std::string> others_;
};

std::string place_of(const api::ServiceEntry& instance) {
  const std::string& own = instance.service.address;
  return fmt::format(
      "{} on {} ({})", printable(instance.service.id), printable(instance.node.node),
      printable(join_host_port(own.empty() ? instance.node.address : own, instance.service.port)));
}

}  // namespace

std::string why_service(const std::vector<api::ServiceEntry>& instances,
                        const WhyContext& context) {
  Checks checks(context);
  for (const api::ServiceEntry& instance : instances) {
    const std::string whole_node = printable(instance.node.node);
    for (const api::HealthCheck& check : instance.checks) {
      checks.add(check, check.service_id.empty() ? whole_node : place_of(instance));
    }
  }
  const std::string name = printable(instances.front().service.service);
  const auto all = instances.size();
  const auto bad = static_cast<std::size_t>(std::ranges::count_if(instances, is_critical));
  const std::string failures = checks.text();
  if (all == 1) {
    return fmt::format("The service {} has one instance, {}, which {}.{}", name,
                       place_of(instances.front()), bad == 0 ? "works" : "does not work", failures);
  }
  if (bad == all) {
    return fmt::format("None of the {} instances of the service {} works.{}", all, name, failures);
  }
  return fmt::format("{}{} instances of the service {} work.{}",
                     bad == 0 ? "All " : fmt::format("{} of the ", all - bad), all, name, failures);
}

std::string why_node(const NodeStory& story, const WhyContext& context) {
  const std::string name = printable(story.name);
  const std::string services =
      story.services.empty() ? "" : fmt::format(" It has {}.", in_words(story.services, 10));
  if (!story.node) {
    return fmt::format("The node {} has left the cluster. `conclave join` on it brings it back.",
                       name);
  }
  const std::string place = fmt::format("The node {} ({})", name, printable(story.node->address));
  if (story.membership == api::MemberStatus::failed) {
    const auto own = std::ranges::find(story.checks, agent_check, &api::HealthCheck::check_id);
    const std::string when =
        own == story.checks.end() ? "" : since(cause_of(*own, context), context);
    return fmt::format(
        "{} does not answer{}: its agent has stopped renewing its lease, so all that it has counts "
        "as critical.{} Start the agent again, or see whether the host and its network are up. If "
        "it is gone for good, `conclave force-leave {}` removes it.",
        place, when, services, shell_word(story.name));
  }
  Checks checks(context);
  for (const api::HealthCheck& check : story.checks) {
    checks.add(check, printable(check.service_id.empty() ? check.node : check.service_id));
  }
  const std::string failures = checks.text();
  const std::string_view kind =
      story.membership ? "is alive" : "is in the catalog, and runs no agent of this cluster";
  return fmt::format("{} {}{}.{}{}", place, kind,
                     failures.empty() && !story.checks.empty() ? ", and all its checks pass" : "",
                     services, failures);
}

namespace {

const HistoryEvent* last_event(const WhyContext& context) {
  const HistoryEvent* last = nullptr;
  for (const HistoryEvent& event : context.events) {
    if (event.kind == "kv") last = &event;
  }
  return last;
}

/// The event with which a session got the key that it holds now.
const HistoryEvent* taken_by(const std::string& session, const WhyContext& context) {
  const HistoryEvent* taken = nullptr;
  for (const HistoryEvent& event : context.events) {
    if (event.kind != "kv") continue;
    if (event.object.session != session) {
      taken = nullptr;
    } else if (taken == nullptr) {
      taken = &event;
    }
  }
  return taken;
}

std::string who_did(const HistoryEvent& event) {
  return event.by.empty() ? "a server, by itself" : printable(event.by);
}

}  // namespace

std::string why_no_key(const std::string& key, const WhyContext& context) {
  const HistoryEvent* last = last_event(context);
  if (last == nullptr || last->change != "delete") return "";
  const auto revision = parse_u64(last->id.substr(0, last->id.find('-')));
  return fmt::format(
      "The key {} is not there any more: it was deleted {} ({}) by {}. Its last value: `curl "
      "'{}/v1/kv/{}?raw&at={}'`.",
      printable(key), ago(*last, context), printable(last->time), who_did(*last), context.agent,
      escape_path(key), revision.value_or(1) - 1);
}

std::string why_key(const KeyStory& story, const WhyContext& context) {
  const api::KvEntry& entry = story.entry;
  const std::string key = printable(entry.key);
  if (entry.session.empty()) {
    const HistoryEvent* last = last_event(context);
    return fmt::format("The key {} is there, and nobody holds it as a lock.{}", key,
                       last == nullptr ? ""
                                       : fmt::format(" It was last written {} by {}.",
                                                     ago(*last, context), who_did(*last)));
  }
  const std::string held =
      fmt::format("The key {} is locked{} by the session {}", key,
                  since(taken_by(entry.session, context), context), entry.session);
  if (!story.session) return held + ", of which nothing more is known.";
  const api::Session& session = *story.session;
  std::vector<std::string> ends;
  if (!session.ttl.empty()) {
    ends.push_back(fmt::format("it is not renewed within {}", printable(session.ttl)));
  }
  std::vector<std::string> checks = session.node_checks;
  for (const api::SessionServiceCheck& check : session.service_checks) checks.push_back(check.id);
  if (!checks.empty()) {
    ends.push_back(fmt::format("{} turns critical on {}", in_words(checks), session.node));
  }
  const std::string until =
      ends.empty() ? "It never ends by itself."
                   : fmt::format("It ends when {}{}{}.", ends.front(),
                                 ends.size() > 1 ? ", or " : "", ends.size() > 1 ? ends[1] : "");
  const std::string delay = session.lock_delay == Nanos{}
                                ? ""
                                : fmt::format(" After that, nobody gets the lock for another {}.",
                                              format_duration(session.lock_delay));
  return fmt::format(
      "{}{} of the node {}. {}{} To take it away from its holder: "
      "`curl -X PUT {}/v1/session/destroy/{}`.",
      held, session.name.empty() ? "" : fmt::format(" (\"{}\")", printable(session.name)),
      printable(session.node), until, delay, context.agent, entry.session);
}

namespace {

std::string describe_participant(const api::LockParticipant& participant) {
  if (!participant.owner.empty()) return participant.owner;
  return participant.text.empty() ? "somebody without a name"
                                  : fmt::format("\"{}\"", participant.text);
}

/// `web-1 for 3 minutes, until it is not renewed within 30s`
std::string tell_holder(const api::LockParticipant& participant, Nanos now) {
  const auto began = parse_utc(participant.since);
  const std::string how_long =
      began ? " for " + time_in_words(std::max(now - *began, Nanos{})) : "";
  const std::string end =
      !participant.session.empty() ? "as long as the session " + participant.session
      : participant.ttl.empty()    ? "as long as it stays connected"
                                   : "until it is not renewed within " + participant.ttl;
  return describe_participant(participant) + how_long + ", " + end;
}

}  // namespace

std::string why_lock(const api::LockInfo& lock, const WhyContext& context) {
  const std::string name = printable(lock.lock);
  const std::string queue = lock.queue.empty()
                                ? "Nobody waits for it."
                                : fmt::format("{} {} for it, the first is {}.", lock.waiting,
                                              lock.waiting == 1 ? "waits" : "wait",
                                              printable(describe_participant(lock.queue.front())));
  if (lock.holders.empty()) return fmt::format("The lock {} is free. {}", name, queue);
  std::vector<std::string> holders;
  for (const api::LockParticipant& participant : lock.holders) {
    holders.push_back(tell_holder(participant, context.now));
  }
  return fmt::format(
      "The lock {} is held by {}. {} To take it away from its holder: "
      "`curl -X DELETE '{}/v1/lock/{}?fence={}'`.",
      name, in_words(holders, 3), queue, context.agent, escape_path(lock.lock),
      lock.holders.front().fence);
}

}  // namespace conclave::cli

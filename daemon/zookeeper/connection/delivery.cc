// A connection's events, and the replies that must keep their place between them.

#include "api/zookeeper/reply.h"
#include "daemon/zookeeper/connection/connections.h"

namespace conclave::daemon::zookeeper {

bool Connection::can_deliver() const {
  if (output_.size() >= delivered_bytes_max) return false;
  return is_event_next() || (!due_.empty() && due_.front().append != nullptr);
}

bool Connection::is_event_next() const {
  return !backlog_.is_empty() && (due_.empty() || backlog_.next_order() < due_.front().order);
}

void Connection::deliver() {
  // Checking an ACL costs as much as sending many events.
  std::shared_ptr<const std::vector<Acl>> checked;
  bool is_permitted = true;
  for (std::size_t work = 0; work < step_items_max && !is_closed() && can_deliver(); ++work) {
    if (!is_event_next()) {
      const std::function<void()> append = std::move(due_.front().append);
      due_.pop_front();
      append();
      continue;
    }
    const auto notice =
        backlog_.pop([this](std::string_view path) { owner_.watches_.remove(id_, path, 0); });
    const NodeEvent& event = notice->event;
    // A client that merely missed the event would wait for ever.
    if (!may(Permissions::Need::read, event.path))
      return drop(Drop::permission, "it watches a node that its rules no longer let it read");
    if (!event.acl->empty() && event.acl != checked) {
      checked = event.acl;
      is_permitted = permits(*checked, perm::read, client_.credentials);
      work += checked->size() / 8;
    }
    if (!event.acl->empty() && !is_permitted) continue;
    append_event(output_.tail(), static_cast<std::int64_t>(notice->zxid), event.type, event.path);
    ++sent_;
    ++owner_.traffic_.events;
  }
}

void Connection::after_events(std::function<void()> append) {
  if (!is_behind()) return append();
  due_.push_back({owner_.next_order_, std::move(append)});
}

void Connection::count_new_events() {
  backlog_.count_added();
  if (backlog_.encoded_bytes() > unsent_event_bytes_max)
    drop(Drop::output, "it does not read its events");
}

void Connection::take_effect(const Effect& effect, bool ends_batch) {
  if (effect.connection != batch_.command().connection)
    return close();  // Expired, or resumed elsewhere.
  if (effect.kind == Effect::Kind::connected) return;
  has_session_ended_ = effect.ends_session();
  if (effect.kind == Effect::Kind::expired) return;  // closeSession goes on in steps.
  wake();
  if (!is_behind()) return answer_write(effect, ends_batch);
  Effect reply{.kind = effect.kind,
               .zxid = effect.zxid,
               .code = effect.code,
               .failed_op = effect.failed_op,
               .results = effect.results};
  after_events([this, reply = std::move(reply), ends_batch] { answer_write(reply, ends_batch); });
}

}  // namespace conclave::daemon::zookeeper

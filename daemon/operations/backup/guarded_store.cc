#include "daemon/operations/backup/guarded_store.h"

#include <chrono>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "api/cloud/object_store/destination.h"
#include "base/run/blocking/detached_call.h"

namespace conclave::daemon::backup {
namespace {

constexpr Nanos directory_call_max = std::chrono::minutes(2);

class GuardedStore final : public api::ObjectStore {
 public:
  GuardedStore(std::shared_ptr<api::ObjectStore> store, const api::StoreAccess& access)
      : store_(std::move(store)),
        call_{destination_subject(access.destination), directory_call_max},
        is_cancelled_([cancelled = access.cancelled] { return cancelled && *cancelled; }) {}

  Result<void> put(const std::string& name, std::string_view bytes) override {
    return guard<void>(
        [store = store_, name, bytes = std::string(bytes)] { return store->put(name, bytes); });
  }
  Result<std::string> get(const std::string& name) override {
    return guard<std::string>([store = store_, name] { return store->get(name); });
  }
  Result<std::vector<api::StoredObject>> list(const std::string& prefix,
                                              const std::string& after) override {
    return guard<std::vector<api::StoredObject>>(
        [store = store_, prefix, after] { return store->list(prefix, after); });
  }
  Result<std::vector<std::string>> folders(const std::string& prefix) override {
    return guard<std::vector<std::string>>(
        [store = store_, prefix] { return store->folders(prefix); });
  }
  Result<void> remove(const std::string& name) override {
    return guard<void>([store = store_, name] { return store->remove(name); });
  }

 private:
  template <class T>
  Result<T> guard(std::function<Result<T>()> work) const {
    return call_detached(call_, is_cancelled_, std::move(work));
  }

  const std::shared_ptr<api::ObjectStore> store_;
  const DetachedCall call_;
  const std::function<bool()> is_cancelled_;
};

}  // namespace

std::string destination_subject(const std::string& destination) {
  return "the storage at " + destination;
}

Result<std::unique_ptr<api::ObjectStore>> open_guarded_store(api::StoreAccess access) {
  CONCLAVE_TRY_ASSIGN(const api::Destination parsed, api::parse_destination(access.destination));
  if (!std::holds_alternative<api::DirectoryDestination>(parsed))
    return api::open_object_store(std::move(access));
  CONCLAVE_TRY_ASSIGN(auto store, api::open_object_store(access));
  return std::make_unique<GuardedStore>(std::move(store), access);
}

}  // namespace conclave::daemon::backup

#include "cli/agent/discover/kubeconfig.h"

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>
#include <filesystem>

#include "base/core/host_port.h"
#include "base/core/text.h"
#include "base/run/environment.h"
#include "base/run/file.h"

namespace conclave::cli::discover {
namespace {

constexpr std::size_t kubeconfig_bytes_max = 4 << 20;
constexpr const char* service_account = "/var/run/secrets/kubernetes.io/serviceaccount/";

/// A member of a map; null if either is missing.
YAML::Node member_of(const YAML::Node& map, const std::string& name) {
  return map.IsMap() && map[name].IsDefined() ? map[name] : YAML::Node();
}

std::string scalar_of(const YAML::Node& map, const std::string& name) {
  const YAML::Node value = member_of(map, name);
  return value.IsScalar() ? value.Scalar() : "";
}

/// The entry of the list "users", "clusters" or "contexts" that has this name.
YAML::Node entry_of(const YAML::Node& root, const std::string& kind, const std::string& name) {
  for (const auto& entry : member_of(root, kind + "s")) {
    if (scalar_of(entry, "name") == name) return member_of(entry, kind);
  }
  return {};
}

/// The content of the member "<name>-data", or else of the file that the member `name` names.
Result<std::string> content_of(const YAML::Node& map, const std::string& name,
                               const std::filesystem::path& folder) {
  if (const std::string data = scalar_of(map, name + "-data"); !data.empty()) {
    if (auto decoded = decode_base64(data)) return std::move(*decoded);
    return refuse(name + "-data is not base64");
  }
  const std::string file = scalar_of(map, name);
  return file.empty() ? std::string() : read_file(folder / file, kubeconfig_bytes_max);
}

void read_plugin(const YAML::Node& exec, const std::filesystem::path& folder, KubeAccess& access) {
  const std::string command = scalar_of(exec, "command");
  if (command.empty()) return;
  access.plugin = {command.contains('/') ? std::string(folder / command) : command};
  for (const auto& word : member_of(exec, "args")) access.plugin.push_back(word.Scalar());
  access.plugin_environment = {
      fmt::format(R"(KUBERNETES_EXEC_INFO={{"kind":"ExecCredential","apiVersion":"{}",)"
                  R"("spec":{{"interactive":false}}}})",
                  scalar_of(exec, "apiVersion"))};
  for (const auto& one : member_of(exec, "env")) {
    access.plugin_environment.push_back(scalar_of(one, "name") + "=" + scalar_of(one, "value"));
  }
}

Result<KubeAccess> current_context(const YAML::Node& root, const std::filesystem::path& folder) {
  const YAML::Node context = entry_of(root, "context", scalar_of(root, "current-context"));
  const YAML::Node cluster = entry_of(root, "cluster", scalar_of(context, "cluster"));
  const YAML::Node user = entry_of(root, "user", scalar_of(context, "user"));
  KubeAccess access{.server = scalar_of(cluster, "server"),
                    .server_name = scalar_of(cluster, "tls-server-name")};
  if (access.server.empty()) return refuse("current-context names no cluster with a server");
  access.tls.verify = scalar_of(cluster, "insecure-skip-tls-verify") != "true";
  CONCLAVE_TRY_ASSIGN(access.tls.ca_text, content_of(cluster, "certificate-authority", folder));
  CONCLAVE_TRY_ASSIGN(access.tls.certificate_text, content_of(user, "client-certificate", folder));
  CONCLAVE_TRY_ASSIGN(access.tls.key_text, content_of(user, "client-key", folder));
  CONCLAVE_TRY_ASSIGN(access.token, content_of(user, "tokenFile", folder));
  if (access.token.empty()) access.token = scalar_of(user, "token");
  read_plugin(member_of(user, "exec"), folder, access);
  return access;
}

Result<KubeAccess> read_kubeconfig(const std::string& path) {
  CONCLAVE_TRY_ASSIGN(const std::string text, read_file(path, kubeconfig_bytes_max));
  try {
    auto access = current_context(YAML::Load(text), std::filesystem::path(path).parent_path());
    if (!access) return fail(path, access.error());
    return access;
  } catch (const YAML::Exception& error) {
    return refuse(error.mark.is_null()
                      ? path + ": not a kubeconfig"
                      : fmt::format("{}:{}: invalid YAML", path, error.mark.line + 1));
  }
}

}  // namespace

Result<KubeAccess> find_kube_access(const std::string& kubeconfig) {
  if (!kubeconfig.empty()) return read_kubeconfig(kubeconfig);
  const std::string list = variable("KUBECONFIG");
  if (!list.empty()) return read_kubeconfig(list.substr(0, list.find(':')));
  const std::string own = variable("HOME") + "/.kube/config";
  if (path_exists(own)) return read_kubeconfig(own);

  const std::string host = variable("KUBERNETES_SERVICE_HOST");
  if (host.empty()) return refuse("this is not a pod, and there is no kubeconfig: set kubeconfig=");
  const std::int64_t port = parse_i64(variable("KUBERNETES_SERVICE_PORT")).value_or(443);
  KubeAccess access{.server = "https://" + join_host_port(host, port)};
  access.tls.ca_file = std::string(service_account) + "ca.crt";
  CONCLAVE_TRY_ASSIGN(access.token,
                      read_file(std::string(service_account) + "token", kubeconfig_bytes_max));
  return access;
}

}  // namespace conclave::cli::discover

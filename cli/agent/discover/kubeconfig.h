#pragma once

/// Where the Kubernetes API server is, and how to authenticate to it.

#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/net/options.h"

namespace conclave::cli::discover {

struct KubeAccess {
  std::string server;  ///< A URL.
  TlsOptions tls;
  std::string server_name;  ///< In the server's certificate; "" = the URL's host.
  std::string token;        ///< "" = none.
  /// A credential plugin, such as `aws eks get-token`, and its added environment.
  std::vector<std::string> plugin;
  std::vector<std::string> plugin_environment;
};

/// Reads the current context of `kubeconfig`. If that is "", it uses the first of KUBECONFIG,
/// ~/.kube/config and the pod's service account. Errors never contain a secret.
Result<KubeAccess> find_kube_access(const std::string& kubeconfig);

}  // namespace conclave::cli::discover

// Other pods keep their arguments: their users may call them at 127.0.0.1.
#include "local/node/shared_loopback.h"

#include "base/text/ascii.h"
#include "kinds/worker/client_port.h"

namespace dynamod::node {

namespace {

constexpr std::string_view kSharedLoopback = "127.0.0.1";

void replace_host_in_text(std::string& text, std::string_view flag, std::string_view pod_ip) {
  const std::string written = std::string(flag).append(kSharedLoopback);
  std::string replaced;
  std::size_t done = 0;
  for (std::size_t at = text.find(written); at != std::string::npos;
       at = text.find(written, at + 1)) {
    const std::size_t end = at + written.size();
    if (end < text.size() && is_digit(text[end])) continue;
    replaced.append(text, done, at - done).append(flag).append(pod_ip);
    done = end;
  }
  text.replace(0, done, replaced);
}

}  // namespace

void separate_loopback(std::vector<std::string>& command, const kube::ObjectMeta& pod,
                       std::string_view pod_ip) {
  if (pod.annotation("dynamod.dev/gateway") != "true" &&
      pod.annotation(kinds::kClientPortAnnotation).empty())
    return;
  bool follows_flag = false;
  for (std::string& word : command) {
    if (follows_flag && word == kSharedLoopback) word = pod_ip;
    follows_flag = word == "--host";
    replace_host_in_text(word, "--host=", pod_ip);
    replace_host_in_text(word, "--host ", pod_ip);
  }
}

}  // namespace dynamod::node

// One function for each family of spellings. Locations are handled as lists of path segments.
#include "protocol/lora/source_spelling.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/ascii.h"
#include "base/text/url.h"

namespace dynamod::lora {

namespace {

using Segments = std::span<const std::string_view>;

constexpr std::size_t kCommitDigits = 40;

// Stores with S3's API that have a scheme of their own in other tools.
constexpr auto kS3CompatibleSchemes =
    std::to_array<std::string_view>({"minio", "r2", "oss", "cos", "obs", "tos"});

bool is_any_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, text) != words.end();
}

// Splits the path at slashes, and drops empty segments.
std::vector<std::string_view> split_path(std::string_view path) {
  std::vector<std::string_view> segments;
  while (!path.empty()) {
    const auto end = std::min(path.find('/'), path.size());
    if (end > 0) segments.push_back(path.substr(0, end));
    path.remove_prefix(std::min(end + 1, path.size()));
  }
  return segments;
}

std::string join_path(Segments segments) {
  return fmt::format("{}", fmt::join(segments, "/"));
}

std::string decoded(std::string_view text) {
  return percent_decode(text).value_or(std::string(text));
}

// A URI names the adapter's directory, not one of its files.
std::string_view without_adapter_file(std::string_view path) {
  const auto slash = path.rfind('/');
  const bool names_file =
      slash != std::string_view::npos &&
      is_any_of(path.substr(slash + 1),
                {"adapter_config.json", "adapter_model.safetensors", "adapter_model.bin"});
  return names_file ? path.substr(0, slash) : path;
}

bool is_hub_host(std::string_view host) {
  return is_any_of(lower(host), {"huggingface.co", "www.huggingface.co", "hf.co", "hf-mirror.com"});
}

// How many segments at the start of `rest` are a revision.
std::size_t revision_length(Segments rest) {
  const bool is_ref =
      rest.size() >= 3 && rest[0] == "refs" && is_any_of(rest[1], {"pr", "convert"});
  return is_ref ? 3 : std::min<std::size_t>(rest.size(), 1);
}

Respelling hub_uri(Segments repository, Segments directory, std::string_view revision) {
  std::string uri = "hf://" + join_path(repository);
  if (!directory.empty()) uri += "/" + join_path(directory);
  uri = std::string(without_adapter_file(uri));
  if (!revision.empty()) uri += "@" + decoded(revision);
  return {std::move(uri)};
}

// The path of a page of the hub: org/model, or org/model/tree/revision/directory.
Respelling from_hub_page(Segments path) {
  if (path.size() < 2) return {};
  std::array repository = {path[0], path[1]};
  if (repository[1].ends_with(".git")) repository[1].remove_suffix(4);
  if (path.size() < 4 || !is_any_of(path[2], {"tree", "blob", "resolve", "raw", "commit"})) {
    return hub_uri(repository, {}, "");
  }
  const Segments rest = path.subspan(3);
  const std::size_t length = revision_length(rest);
  Segments directory = rest.subspan(length);
  if (path[2] == "blob" && !directory.empty()) directory = directory.first(directory.size() - 1);
  return hub_uri(repository, directory, join_path(rest.first(length)));
}

// What follows "hf://".
Respelling from_hub_uri(std::string_view rest) {
  rest = rest.substr(0, rest.find_first_of("?#"));
  // KServe writes org/model:revision.
  const auto mark = rest.find_first_of("@:");
  const std::vector<std::string_view> head = split_path(rest.substr(0, mark));
  const std::vector<std::string_view> tail =
      split_path(mark == std::string_view::npos ? "" : rest.substr(mark + 1));
  Segments path = head;
  const bool has_prefix = path.size() > 2 && (path[0] == "models" || is_hub_host(path[0]));
  if (has_prefix) path = path.subspan(1);
  if (path.size() < 2) return {};
  if (tail.empty() && path.size() > 3 && is_any_of(path[2], {"tree", "blob", "resolve"})) {
    return from_hub_page(path);
  }
  // huggingface_hub writes org/model@revision/directory. A branch may have slashes too, so this is
  // assumed only with its prefix, or after a revision that no branch can continue.
  const std::size_t length = revision_length(tail);
  const bool is_complete =
      length > 1 || (length == 1 && (tail[0] == "main" || tail[0].size() == kCommitDigits));
  if (path.size() == 2 && (has_prefix || is_complete)) {
    return hub_uri(path, Segments(tail).subspan(length), join_path(Segments(tail).first(length)));
  }
  return hub_uri(path.first(2), path.subspan(2), join_path(tail));
}

Respelling s3_uri(std::string_view bucket, std::string_view key) {
  return {fmt::format("s3://{}/{}", bucket, without_adapter_file(key))};
}

// bucket.s3.eu-west-1.amazonaws.com/key, or s3.eu-west-1.amazonaws.com/bucket/key.
Respelling from_s3_host(std::string_view host, std::string_view path) {
  if (!host.ends_with(".amazonaws.com") && !host.ends_with(".amazonaws.com.cn")) return {};
  for (const std::string_view service : {".s3.", ".s3-"}) {
    const auto end = host.rfind(service);
    if (end != std::string_view::npos) return s3_uri(host.substr(0, end), path);
  }
  if (!host.starts_with("s3.") && !host.starts_with("s3-")) return {};
  return {"s3://" + std::string(without_adapter_file(path))};
}

// console.aws.amazon.com/s3/buckets/<bucket>?prefix=<key>
Respelling from_s3_console(Segments path, std::string_view query) {
  if (path.size() < 3 || path[0] != "s3" || !is_any_of(path[1], {"buckets", "object"})) return {};
  std::string key = join_path(path.subspan(3));
  std::string form(query);
  std::ranges::replace(form, '+', ' ');
  if (const auto fields = decode_query(form)) {
    for (const auto& [name, value] : *fields) {
      if (name == "prefix") key = value;
    }
  }
  return s3_uri(path[2], key);
}

// "bucket/key"
Respelling gs_uri(std::string_view location) {
  return {"gs://" + std::string(without_adapter_file(location))};
}

// console.cloud.google.com/storage/browser/[_details/]<bucket>/<key>;tab=objects
Respelling from_google_console(Segments path) {
  if (path.size() < 3 || path[0] != "storage" || path[1] != "browser") return {};
  const std::string location = join_path(path.subspan(path[2] == "_details" ? 3 : 2));
  return gs_uri(decoded(location.substr(0, location.find(';'))));
}

bool is_azure_host(std::string_view host) {
  return host.ends_with(".blob.core.windows.net") || host.ends_with(".dfs.core.windows.net");
}

// account/container/path, where the account may be its host name; or Hadoop's container@host/path.
Respelling from_azure_uri(std::string_view rest) {
  rest = without_adapter_file(rest.substr(0, rest.find('?')));
  const std::string_view authority = rest.substr(0, rest.find('/'));
  const std::string_view host = authority.substr(authority.rfind('@') + 1);
  if (!is_azure_host(host)) return {"az://" + std::string(rest)};
  std::string uri = "az://" + std::string(host.substr(0, host.find('.')));
  if (host != authority) uri.append("/").append(authority.substr(0, authority.rfind('@')));
  return {uri.append(rest.substr(authority.size()))};
}

bool is_known_registry(std::string_view host) {
  return is_any_of(host, {"docker.io", "ghcr.io", "quay.io", "nvcr.io", "public.ecr.aws"}) ||
         host.ends_with("-docker.pkg.dev") || host.ends_with(".azurecr.io") ||
         host.contains(".dkr.ecr.");
}

// A reference as docker reads it: without a host, it is on Docker Hub.
Respelling from_image_reference(std::string_view reference) {
  reference = reference.substr(0, reference.find('?'));
  const std::string_view first = reference.substr(0, reference.find('/'));
  const bool has_host = first != reference && (first == "localhost" ||
                                               first.find_first_of(".:") != std::string_view::npos);
  return {fmt::format("oci://{}{}", has_host ? "" : "docker.io/", reference)};
}

// The web addresses of Cloud Storage, Blob Storage and registries. `path` is decoded.
Respelling from_store_host(std::string_view host, std::string_view path) {
  constexpr std::string_view kGoogleBucket = ".storage.googleapis.com";
  const std::string location = fmt::format("{}/{}", host, path);
  if (is_any_of(host, {"storage.googleapis.com", "storage.cloud.google.com"})) return gs_uri(path);
  if (host.ends_with(kGoogleBucket)) {
    return gs_uri(fmt::format("{}/{}", host.substr(0, host.size() - kGoogleBucket.size()), path));
  }
  if (is_azure_host(host)) return from_azure_uri(location);
  for (const auto& [page, registry] : {std::pair("hub.docker.com/r/", "docker.io/"),
                                       std::pair("quay.io/repository/", "quay.io/")}) {
    if (!location.starts_with(page)) continue;
    std::string_view repository = std::string_view(location).substr(std::string_view(page).size());
    if (repository.ends_with("/tags")) repository = repository.substr(0, repository.rfind('/'));
    return from_image_reference(registry + std::string(repository));
  }
  if (is_known_registry(host) && !path.starts_with("v2/")) return from_image_reference(location);
  return from_s3_host(host, path);
}

// What follows "https://".
Respelling from_web(std::string_view scheme, std::string_view rest) {
  rest = rest.substr(0, rest.find('#'));
  const std::string_view location = rest.substr(0, rest.find('?'));
  const std::string_view query = rest.substr(std::min(location.size() + 1, rest.size()));
  const std::string_view authority = location.substr(0, location.find('/'));
  const std::string host = lower(authority.substr(authority.rfind('@') + 1));
  const std::string_view path = location.substr(std::min(authority.size() + 1, location.size()));
  const std::vector<std::string_view> segments = split_path(path);
  if (is_hub_host(host)) {
    // Files and archives can be read from .../resolve/<revision> as from any web server.
    const bool is_download = segments.size() > 3 && segments[2] == "resolve";
    if (is_download && without_adapter_file(path) == path) return {};
    if (!segments.empty() && is_any_of(segments[0], {"datasets", "spaces", "buckets"})) return {};
    Respelling found = from_hub_page(segments);
    if (host == "hf-mirror.com") found.note = ", with HF_ENDPOINT=https://hf-mirror.com";
    return found;
  }
  if (host.ends_with("console.aws.amazon.com")) return from_s3_console(segments, query);
  if (host == "console.cloud.google.com") return from_google_console(segments);
  // A signed URL, or one with a password, is meant as it stands.
  if (!query.empty() || authority.contains('@')) return {};
  if (Respelling found = from_store_host(host, decoded(path)); !found.uri.empty()) return found;
  return {fmt::format("{}://{}", scheme, without_adapter_file(location))};
}

// What follows "s3://".
Respelling from_s3_uri(std::string_view rest) {
  rest = rest.substr(0, rest.find('?'));
  const std::string_view first = rest.substr(0, rest.find('/'));
  const std::string_view path = rest.substr(std::min(first.size() + 1, rest.size()));
  if (Respelling found = from_s3_host(first, path); !found.uri.empty()) return found;
  const auto address = split_host_port(first);
  if (address && !rest.contains('@')) {
    return {"s3://" + std::string(without_adapter_file(path)),
            ", with the server in AWS_ENDPOINT_URL"};
  }
  return s3_uri(first, path);
}

Respelling from_path(std::string_view path) {
  if (path.starts_with("//localhost/")) path = path.substr(path.find('/', 2));
  if (!path.starts_with('/')) return {};
  path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
  return {"file:///" + std::string(without_adapter_file(path))};
}

Respelling from_text_without_scheme(std::string_view text) {
  constexpr std::string_view kBucketArn = "arn:aws:s3:::";
  if (text.starts_with(kBucketArn)) return from_s3_uri(text.substr(kBucketArn.size()));
  if (text.starts_with('/')) return from_path(text);
  const std::vector<std::string_view> segments = split_path(text);
  if (segments.size() < 2) return {};
  if (is_hub_host(segments[0])) return from_web("https", text);
  const bool is_tagged_on_host =
      segments[0].find_first_of(".:") != std::string_view::npos && segments.back().contains(':');
  if (is_known_registry(segments[0]) || is_tagged_on_host) return from_image_reference(text);
  if (segments.size() > 2) return {};
  return {from_hub_uri(text).uri, ", or s3:// for a bucket"};
}

}  // namespace

Respelling respell_source(std::string_view text) {
  text = base::trimmed(text);
  const auto colon = text.find(":/");
  if (colon == std::string_view::npos) {
    return text.starts_with("hf:") ? from_hub_uri(text.substr(3)) : from_text_without_scheme(text);
  }
  const std::string scheme = lower(text.substr(0, colon));
  std::string_view rest = text.substr(colon + 1);
  if (scheme == "file" || scheme == "local") return from_path(rest);
  if (rest.starts_with("///")) return {};  // most likely an empty variable in the bucket's place
  rest.remove_prefix(std::min(rest.find_first_not_of('/'), rest.size()));
  if (scheme == "hf" || scheme == "huggingface") return from_hub_uri(rest);
  if (scheme == "http" || scheme == "https") return from_web(scheme, rest);
  if (is_any_of(scheme, {"s3", "s3a", "s3n"})) return from_s3_uri(rest);
  if (scheme == "gs" || scheme == "gcs") return gs_uri(rest.substr(0, rest.find_first_of("?#")));
  if (is_any_of(scheme, {"az", "azure", "abfs", "abfss", "wasb", "wasbs"})) {
    return from_azure_uri(rest);
  }
  if (scheme == "oci" || scheme == "oras")
    return {"oci://" + std::string(rest.substr(0, rest.find('?')))};
  if (scheme == "docker") return from_image_reference(rest);
  if (std::ranges::count(kS3CompatibleSchemes, scheme) > 0) {
    return {from_s3_uri(rest).uri, ", with the store's S3 endpoint in AWS_ENDPOINT_URL"};
  }
  if (scheme == "pvc" && !rest.contains('@')) {
    return {from_path("/mnt/" + std::string(rest.substr(0, rest.find('?')))).uri,
            ", with the claim mounted under /mnt in the workers"};
  }
  return {};
}

}  // namespace dynamod::lora

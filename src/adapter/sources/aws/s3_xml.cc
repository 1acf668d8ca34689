// pugixml reads the documents; namespaces differ between servers and are ignored.
#include "adapter/sources/aws/s3_xml.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <pugixml.hpp>

#include "base/text/timestamp.h"
#include "base/text/url.h"

namespace dynamod::adapter {

namespace {

std::unexpected<Error> invalid(const char* why) {
  return fail(Error::Kind::kInvalid, why);
}

std::string without_quotes(std::string_view text) {
  if (text.size() >= 2 && text.starts_with('"') && text.ends_with('"')) {
    text = text.substr(1, text.size() - 2);
  }
  return std::string(text);
}

// Asked for "url", AWS and MinIO write keys as in a form, a space as a plus. versitygw leaves them
// as they are, and EncodingType empty.
enum class Keys : std::uint8_t { kPlain, kEncoded };

Result<std::string> read_key(std::string text, Keys keys) {
  if (keys == Keys::kPlain) return text;
  std::ranges::replace(text, '+', ' ');
  return percent_decode(text);
}

Result<S3Object> read_object(const pugi::xml_node& node, Keys keys) {
  S3Object object{.key = {}, .size = 0, .etag = without_quotes(node.child_value("ETag"))};
  TRY(object.key, read_key(node.child_value("Key"), keys));
  if (const auto time = parse_time(node.child_value("LastModified"))) object.written_at = *time;
  const std::string_view size = node.child_value("Size");
  const auto [end, error] = std::from_chars(size.data(), size.data() + size.size(), object.size);
  if (error != std::errc{} || end != size.data() + size.size()) {
    return invalid("the list of the bucket has an object without a size");
  }
  return object;
}

}  // namespace

Result<S3Page> parse_s3_page(std::string_view text) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(text.data(), text.size(), pugi::parse_default);
  const pugi::xml_node list = document.child("ListBucketResult");
  if (!parsed || !list) return invalid("the server does not answer with a list of S3");
  const bool is_encoded = std::string_view(list.child_value("EncodingType")) == "url";
  const Keys keys = is_encoded ? Keys::kEncoded : Keys::kPlain;
  S3Page page;
  for (const pugi::xml_node& node : list.children("Contents")) {
    TRY(page.objects.emplace_back(), read_object(node, keys));
  }
  for (const pugi::xml_node& node : list.children("CommonPrefixes")) {
    TRY(page.folders.emplace_back(), read_key(node.child_value("Prefix"), keys));
  }
  if (std::string_view(list.child_value("IsTruncated")) == "true") {
    page.next = list.child_value("NextContinuationToken");
    if (page.next.empty()) return invalid("the list of the bucket is cut, without a way to go on");
  }
  return page;
}

S3Refusal parse_s3_refusal(std::string_view text) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(text.data(), text.size(), pugi::parse_default);
  const pugi::xml_node of_sts = document.child("ErrorResponse").child("Error");
  const pugi::xml_node error = of_sts ? of_sts : document.child("Error");
  if (!parsed || !error) return {};
  return {error.child_value("Code"), error.child_value("Message"), error.child_value("Region")};
}

Result<AwsCredentials> parse_assumed_role(std::string_view text, std::string origin) {
  pugi::xml_document document;
  const auto parsed = document.load_buffer(text.data(), text.size(), pugi::parse_default);
  pugi::xml_node found =
      document.first_element_by_path("AssumeRoleResponse/AssumeRoleResult/Credentials");
  if (!found) {
    found = document.first_element_by_path(
        "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials");
  }
  if (!parsed || !found) return invalid("STS answers without credentials");
  AwsCredentials credentials{.access_key = found.child_value("AccessKeyId"),
                             .secret_key = found.child_value("SecretAccessKey"),
                             .session_token = found.child_value("SessionToken"),
                             .origin = std::move(origin)};
  const auto expires = parse_time(found.child_value("Expiration"));
  if (expires) credentials.expires = *expires;
  return credentials;
}

}  // namespace dynamod::adapter

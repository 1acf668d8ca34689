// Key sets, and the signatures that their keys accept.
#include "protocol/jwt/key_set.h"

#include <gmock/gmock.h>

#include "protocol/jwt/signer_fixture.h"
#include "protocol/jwt/token.h"

namespace dynamod::jwt {
namespace {

Result<KeySet> read_keys(json::array keys) {
  return read_key_set(json::object{{"keys", std::move(keys)}});
}

bool verifies(const KeySet& keys, const std::string& token) {
  const Parts parts = split(token).value();
  return is_signed(keys.at("k").get(), parts, decode_part(parts.header).value());
}

TEST(KeySet, AKeyAcceptsOnlyItsOwnSignatureAndAlgorithm) {
  const json::object claims{{"sub", "a"}};
  for (const std::string algorithm : {"RS256", "ES256", "ES384", "ES512"}) {
    SCOPED_TRACE(algorithm);
    const TestSigner signer("k", algorithm);
    const KeySet keys = read_keys(json::array(1, signer.public_key())).value();
    const std::string token = signer.sign(claims);
    const std::string signature = token.substr(token.rfind('.'));
    const std::string other = signer.sign({{"sub", "b"}});
    const std::string none = signer.sign(claims, "none");

    EXPECT_TRUE(verifies(keys, token));
    EXPECT_FALSE(verifies(keys, other.substr(0, other.rfind('.')) + signature));
    EXPECT_FALSE(verifies(keys, token.substr(0, token.size() - 4)));
    EXPECT_FALSE(verifies(keys, TestSigner("k").sign(claims, algorithm)));
    EXPECT_FALSE(verifies(keys, signer.sign(claims, "HS256")));
    EXPECT_FALSE(verifies(keys, none));
    EXPECT_FALSE(verifies(keys, none.substr(0, none.rfind('.') + 1)));
  }
}

TEST(KeySet, SkipsKeysThatItCannotUse) {
  const json::object good = TestSigner("good").public_key();
  const auto changed = [&good](std::string_view member, json::value value) {
    json::object key = good;
    key["kid"] = "bad";
    key[member] = std::move(value);
    return key;
  };
  const json::array unusable{changed("kid", ""),
                             changed("kty", "oct"),
                             changed("kty", "RSA"),
                             changed("use", "enc"),
                             changed("crv", "secp256k1"),
                             changed("x", good.at("y")),
                             changed("y", "!"),
                             TestSigner("short", "RS256", 1024).public_key(),
                             7};
  for (const json::value& key : unusable) {
    SCOPED_TRACE(encode_json(key));
    EXPECT_FALSE(read_keys(json::array(1, key)));
    EXPECT_EQ(read_keys({key, good}).value().size(), 1);
  }
}

TEST(KeySet, RefusesOtherDocumentsAndTooManyKeys) {
  EXPECT_FALSE(read_key_set(json::array()));
  EXPECT_FALSE(read_key_set(json::object()));
  EXPECT_FALSE(read_keys(json::array(kKeysMax + 1, TestSigner("k").public_key())));
}

}  // namespace
}  // namespace dynamod::jwt

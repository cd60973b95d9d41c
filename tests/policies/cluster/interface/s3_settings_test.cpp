#include "policies/cluster/interface/s3_settings.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::cluster {

TEST(s3_settings, splits_a_url_into_endpoint_bucket_and_folder) {
  const auto nested = parse_s3_url("https://s3.example.com:9000/backups/lab/one/").value();
  EXPECT_EQ(nested.endpoint + " " + nested.bucket + " " + nested.folder,
            "https://s3.example.com:9000 backups lab/one/");
  EXPECT_EQ(parse_s3_url("http://host/backups").value().folder, "");
  for (const auto* url : {"", "s3://backups", "https://host", "https://host/", "https:///b", "https://k:s@host/b",
                          "https://host/b/../c", "https://host/b//c", "https://host/b?x=1", "https://host/b/a b"})
    EXPECT_FALSE(parse_s3_url(url)) << url;
}

TEST(s3_settings, reads_the_default_profile_or_variables) {
  for (const auto* content :
       {"[other]\naws_access_key_id=x\n[default]\r\n# aws_access_key_id=y\naws_access_key_id = id\r\n"
        "aws_secret_access_key = a/b=\r\n[last]\naws_session_token=z",
        "export AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=\"a/b=\"\n"}) {
    const auto keys = parse_s3_credentials(content).value();
    EXPECT_EQ(keys.access_key + " " + keys.secret_key + " " + keys.session_token, "id a/b= ");
  }
  EXPECT_FALSE(parse_s3_credentials("[other]\naws_access_key_id=a\naws_secret_access_key=b"));
}

} // namespace troupe::policies::cluster

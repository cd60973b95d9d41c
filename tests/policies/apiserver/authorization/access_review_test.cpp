#include "policies/apiserver/authorization/access_review.hpp"
#include "objects.hpp"
#include <gtest/gtest.h>

namespace troupe::policies::authorization {

namespace {

TEST(access_review, reads_what_is_asked) {
  auto spec = document("{'resourceAttributes':{'verb':'list','group':'apps','resource':'deployments',"
                       "'subresource':'scale','namespace':'n','name':'x','fieldSelector':{'requirements':["
                       "{'key':'a','operator':'In','values':['1']},{'key':'b','operator':'In','values':['2']}]}}}");
  auto a = asked_by(spec, {.name = "u"});
  EXPECT_EQ(forbidden_text(a), "User \"u\" cannot list resource \"deployments/scale\" in API group \"apps\" in the "
                               "namespace \"n\"");
  EXPECT_EQ(a.name, "x");
  EXPECT_EQ(a.field_selector, "a=1,b=2");
  auto path = asked_by(document("{'nonResourceAttributes':{'verb':'get','path':'/x'}}"), {});
  EXPECT_FALSE(path.is_resource());
  EXPECT_EQ(path.path, "/x");
  auto who = subject_of(document("{'user':'u','uid':'1','groups':['a','b']}"));
  EXPECT_EQ(who.name + who.uid, "u1");
  EXPECT_TRUE(who.in_group("b"));
}

TEST(access_review, a_requirement_cannot_inject_another_one) {
  const auto spec = document("{'resourceAttributes':{'fieldSelector':{'requirements':["
                             "{'key':'a','operator':'NotIn','values':['1,spec.nodeName=n']},"
                             "{'key':'spec.nodeName=n,b','operator':'In','values':['2']}]}}}");
  EXPECT_EQ(asked_by(spec, {}).field_selector, R"(a!=1\,spec.nodeName\=n)");
  EXPECT_EQ(selector_errors(spec), "spec.resourceAttributes.fieldSelector partially ignored due to parse error");
}

TEST(access_review, answers_in_the_form_of_the_api) {
  EXPECT_EQ(review_status({decision::deny, ""}), document("{'allowed':false}"));
  EXPECT_EQ(review_status({decision::allow, "why"}), document("{'allowed':true,'reason':'why'}"));
  rule_list list{{{{"get"}, {""}, {"pods"}, {"a"}, {}}, {{"get"}, {}, {}, {}, {"/x"}}}, true, "half"};
  EXPECT_EQ(rules_status(list),
            document("{'resourceRules':[{'verbs':['get'],'apiGroups':[''],'resources':['pods'],'resourceNames':['a']}],"
                     "'nonResourceRules':[{'verbs':['get'],'nonResourceURLs':['/x']}],'incomplete':true,"
                     "'evaluationError':'half'}"));
}

} // namespace

} // namespace troupe::policies::authorization

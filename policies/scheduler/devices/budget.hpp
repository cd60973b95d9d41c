#pragma once
#include "policies/scheduler/devices/request.hpp"
#include "policies/text/error.hpp"

namespace troupe::policies::dra {

/// A device that one request could get, with what that would cost.
struct candidate {
  struct charge {
    api::quantity* left;
    api::quantity amount;
  };
  const device* what = nullptr;
  amounts consumed = {};
  std::vector<charge> capacity = {}; ///< Charged for each share.
  std::vector<charge> counters = {}; ///< Charged only for the device's first allocation.
};

/// The capacity of shareable devices and the counters of pools that remain during one search.
class device_budget {
public:
  explicit device_budget(const inventory& all) : all_(all) {}

  /// The error says why the device is unavailable, whatever else the search takes: "is in use".
  [[nodiscard]] error_or<candidate> price(const alternative& wanted, const device& d, amounts consumed);
  /// Changes nothing and returns false if too little remains.
  [[nodiscard]] bool take(const candidate& c);
  void give_back(const candidate& c);

private:
  struct balance {
    amounts initial, left;
  };
  balance& capacity_balance(const device& d);
  balance& counter_balance(const pool& p);
  static bool add_charges(std::vector<candidate::charge>& out, balance& from, const amounts& needed);

  const inventory& all_;
  std::map<const device*, balance> capacity_;
  std::map<const pool*, balance> counters_;
  std::map<const device*, int> takers_; ///< Counts only candidates with counters.
};

} // namespace troupe::policies::dra

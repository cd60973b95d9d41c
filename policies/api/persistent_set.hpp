#pragma once
#include <algorithm>
#include <array>
#include <atomic>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

namespace troupe::api {

/// The nodes of a `persistent_set`: a B+ tree whose parts are shared by many trees, and changed only by who has them
/// alone. It knows nothing of the order of values.
template <class T, std::size_t Width> struct persistent_tree {
  struct node;
  using link = boost::intrusive_ptr<node>;

  struct node {
    explicit node(bool is_leaf) noexcept : leaf(is_leaf) {}
    node(const node& other) noexcept : count(other.count), leaf(other.leaf), least(other.least) {}
    node& operator=(const node&) = delete;
    std::atomic<std::uint32_t> users{0};
    std::uint8_t count = 0;
    const bool leaf;
    const T* least = nullptr; ///< the first value below this node

    friend void intrusive_ptr_add_ref(node* n) noexcept { n->users.fetch_add(1, std::memory_order_relaxed); }
    friend void intrusive_ptr_release(node* n) noexcept {
      if (n->users.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
      if (n->leaf)
        delete static_cast<leaf_node*>(n);
      else
        delete static_cast<inner_node*>(n);
    }
  };
  struct leaf_node : node {
    leaf_node() noexcept : node(true) {}
    std::array<T, Width> items{};
  };
  struct inner_node : node {
    inner_node() noexcept : node(false) {}
    std::array<link, Width> items{};
  };

  class const_iterator {
  public:
    using iterator_category = std::forward_iterator_tag;
    using value_type = T;
    using difference_type = std::ptrdiff_t;
    using pointer = const T*;
    using reference = const T&;

    const_iterator() = default;
    reference operator*() const { return leaf(path_[depth_ - 1].at).items[path_[depth_ - 1].index]; }
    pointer operator->() const { return &**this; }
    const_iterator& operator++() {
      ++path_[depth_ - 1].index;
      settle();
      return *this;
    }
    const_iterator operator++(int) {
      auto before = *this;
      ++*this;
      return before;
    }
    friend bool operator==(const const_iterator& a, const const_iterator& b) noexcept {
      return a.depth_ == b.depth_ && (a.depth_ == 0 || a.path_[a.depth_ - 1] == b.path_[b.depth_ - 1]);
    }

    struct step {
      const node* at = nullptr;
      std::size_t index = 0;
      bool operator==(const step&) const = default;
    };
    void push(const node* at, std::size_t index) { path_[depth_++] = {at, index}; }
    /// From behind the end of a node to the next value, or to the end of all.
    void settle() {
      while (depth_ > 0 && path_[depth_ - 1].index == path_[depth_ - 1].at->count)
        if (--depth_ > 0) ++path_[depth_ - 1].index;
      while (depth_ > 0 && !path_[depth_ - 1].at->leaf)
        push(inner(path_[depth_ - 1].at).items[path_[depth_ - 1].index].get(), 0);
    }
    std::array<step, 24> path_; ///< deeper than memory can hold
    std::size_t depth_ = 0;
  };

  static const leaf_node& leaf(const node* n) noexcept { return *static_cast<const leaf_node*>(n); }
  static const inner_node& inner(const node* n) noexcept { return *static_cast<const inner_node*>(n); }

  /// The node for this set alone, to be changed.
  static void own(link& at) {
    // The last of the others has finished reading before its count goes.
    if (at->users.load(std::memory_order_acquire) == 1) return;
    if (at->leaf) {
      auto* copy = new leaf_node(leaf(at.get()));
      copy->least = copy->items.data();
      at = copy;
    } else {
      at = new inner_node(inner(at.get()));
    }
  }
  template <class Node, class Item> static void insert(Node& n, std::size_t place, Item item) {
    std::move_backward(n.items.begin() + place, n.items.begin() + n.count, n.items.begin() + n.count + 1);
    n.items[place] = std::move(item);
    ++n.count;
  }
  template <class Node> static void remove(Node& n, std::size_t place) {
    std::move(n.items.begin() + place + 1, n.items.begin() + n.count, n.items.begin() + place);
    n.items[--n.count] = {};
  }
  static void date(node& n) noexcept {
    n.least = n.leaf ? static_cast<leaf_node&>(n).items.data() : static_cast<inner_node&>(n).items[0]->least;
  }
  /// Inserts into a node that may be full; then its second half comes back. A node that grows at its end is left full,
  /// as values often come in order.
  template <class Node, class Item> static link insert_or_split(Node& n, std::size_t place, Item item) {
    if (n.count < Width) {
      insert(n, place, std::move(item));
      date(n);
      return {};
    }
    auto* half = new Node;
    link out(half);
    std::size_t keep = place == Width ? Width : Width / 2;
    std::move(n.items.begin() + keep, n.items.end(), half->items.begin());
    for (auto i = keep; i < Width; ++i)
      n.items[i] = {};
    half->count = static_cast<std::uint8_t>(Width - keep);
    n.count = static_cast<std::uint8_t>(keep);
    if (place > keep || keep == Width)
      insert(*half, place - keep, std::move(item));
    else
      insert(n, place, std::move(item));
    date(n);
    date(*half);
    return out;
  }

  /// Two children that fit well into one become one.
  static void join_neighbours(inner_node& n, std::size_t place) {
    if (place + 1 == n.count && place > 0) --place;
    if (place + 1 >= n.count || n.items[place]->count + n.items[place + 1]->count > Width * 3 / 4) return;
    own(n.items[place]);
    own(n.items[place + 1]);
    auto join = [](auto& first, auto& second) {
      std::move(second.items.begin(), second.items.begin() + second.count, first.items.begin() + first.count);
      first.count = static_cast<std::uint8_t>(first.count + second.count);
    };
    auto &first = *n.items[place], &second = *n.items[place + 1];
    if (first.leaf)
      join(static_cast<leaf_node&>(first), static_cast<leaf_node&>(second));
    else
      join(static_cast<inner_node&>(first), static_cast<inner_node&>(second));
    date(first);
    remove(n, place + 1);
  }
};

/// An ordered set that costs nothing to copy: copies share all that is equal in them, and a change of one makes new
/// only the path to what it changes. Each copy may be used by a thread of its own. A B+ tree; T has an empty value.
template <class T, class Less, std::size_t Width = 16> class persistent_set : persistent_tree<T, Width> {
  using tree = persistent_tree<T, Width>;
  using tree::leaf, tree::inner, tree::own, tree::date;
  using typename tree::node, typename tree::leaf_node, typename tree::inner_node, typename tree::link;

public:
  using typename tree::const_iterator;

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  [[nodiscard]] bool empty() const noexcept { return size_ == 0; }
  [[nodiscard]] const_iterator begin() const {
    const_iterator out;
    if (root_) out.push(root_.get(), 0);
    out.settle();
    return out;
  }
  [[nodiscard]] const_iterator end() const noexcept { return {}; }

  /// The first value that is not less than the key.
  template <class Key> [[nodiscard]] const_iterator lower_bound(const Key& key) const {
    const_iterator out;
    const node* at = root_.get();
    for (; at && !at->leaf; at = inner(at).items[out.path_[out.depth_ - 1].index].get())
      out.push(at, child_for(inner(at), key));
    if (at) out.push(at, place_in(leaf(at), key));
    out.settle();
    return out;
  }
  /// Null if there is none.
  template <class Key> [[nodiscard]] const T* find(const Key& key) const {
    const node* at = root_.get();
    while (at && !at->leaf)
      at = inner(at).items[child_for_equal(inner(at), key)].get();
    if (!at) return nullptr;
    auto& l = leaf(at);
    auto place = place_in(l, key);
    return place < l.count && !Less{}(key, l.items[place]) ? &l.items[place] : nullptr;
  }

  /// Adds the value, or puts it in the place of its equal.
  void put(T value) {
    if (!root_) root_ = new leaf_node;
    auto half = put_below(root_, value);
    if (!half) return;
    auto* top = new inner_node;
    link keep(top);
    top->items[0] = std::move(root_);
    top->items[1] = std::move(half);
    top->count = 2;
    top->least = top->items[0]->least;
    root_ = std::move(keep);
  }
  /// Whether there was one.
  template <class Key> bool erase(const Key& key) {
    if (!find(key)) return false;
    erase_below(root_, key);
    --size_;
    while (!root_->leaf && root_->count == 1)
      root_ = link(inner(root_.get()).items[0]);
    if (root_->count == 0) root_.reset();
    return true;
  }
  void clear() noexcept {
    root_.reset();
    size_ = 0;
  }

private:
  template <class Key> static std::size_t place_in(const leaf_node& n, const Key& key) {
    auto first = n.items.begin();
    return static_cast<std::size_t>(std::lower_bound(first, first + n.count, key, Less{}) - first);
  }
  /// The last child that begins before the key: values not less than the key begin there or behind it.
  template <class Key> static std::size_t child_for(const inner_node& n, const Key& key) {
    auto first = n.items.begin();
    auto behind = std::partition_point(first + 1, first + n.count, [&](auto& c) { return Less{}(*c->least, key); });
    return static_cast<std::size_t>(behind - first) - 1;
  }
  /// The child in which the key has its place.
  template <class Key> static std::size_t child_for_equal(const inner_node& n, const Key& key) {
    auto first = n.items.begin();
    auto behind = std::partition_point(first + 1, first + n.count, [&](auto& c) { return !Less{}(key, *c->least); });
    return static_cast<std::size_t>(behind - first) - 1;
  }

  link put_below(link& at, T& value) {
    own(at);
    if (at->leaf) {
      auto& n = static_cast<leaf_node&>(*at);
      auto place = place_in(n, value);
      if (place < n.count && !Less{}(value, n.items[place])) {
        n.items[place] = std::move(value);
        return {};
      }
      ++size_;
      return tree::insert_or_split(n, place, std::move(value));
    }
    auto& n = static_cast<inner_node&>(*at);
    auto place = child_for_equal(n, value);
    auto half = put_below(n.items[place], value);
    date(n);
    return half ? tree::insert_or_split(n, place + 1, std::move(half)) : link{};
  }

  template <class Key> static void erase_below(link& at, const Key& key) {
    own(at);
    if (at->leaf) {
      auto& n = static_cast<leaf_node&>(*at);
      return tree::remove(n, place_in(n, key));
    }
    auto& n = static_cast<inner_node&>(*at);
    auto place = child_for_equal(n, key);
    erase_below(n.items[place], key);
    if (n.items[place]->count == 0)
      tree::remove(n, place);
    else
      tree::join_neighbours(n, place);
    if (n.count > 0) date(n);
  }
  link root_;
  std::size_t size_ = 0;
};

} // namespace troupe::api

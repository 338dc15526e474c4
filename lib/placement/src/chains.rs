//! Finds the layout with the lowest penalty.
//!
//! Single shifts are not enough. Broker 1 may have too many replicas and broker 3 too few, while only a shift from 1 to
//! 2 and another from 2 to 3 are allowed. A layout is a minimum-cost flow from partitions over racks and groups to
//! brokers, so it is optimal exactly if no such chain of shifts lowers the penalty. Only full disks are outside this model.
//!
//! The search is Bellman-Ford. It visits the partitions in turn, and keeps the cheapest chain that ends at each broker.
//! It makes a chain as soon as that pays, forgets the others, and continues with the next partition. It stores no
//! graph, so its memory depends only on the number of brokers.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::greedy;
use crate::layout::{BrokerIndex, GROUP_PAIR, Layout, Penalty, Shift};

/// Shifts partitions until no chain lowers the penalty.
pub fn minimise_penalty(layout: &mut Layout) {
    let movable = layout.movable();
    let is_same_group =
        |one: &usize, next: &usize| layout.placements[*one].group == layout.placements[*next].group;
    let groups: Vec<&[usize]> = movable.chunk_by(is_same_group).collect();

    greedy::level(layout, &groups);
    let mut search = ChainSearch::new(layout);
    visit_until_settled(&groups, |partitions| search.visit_group(partitions));
}

/// Visits the items in a circle, until none has reported progress for a whole round.
fn visit_until_settled<T: Copy>(items: &[T], mut visit: impl FnMut(T) -> bool) {
    let mut settled = 0;
    for item in items.iter().cycle() {
        settled = if visit(*item) { 0 } else { settled + 1 };
        if settled == items.len() {
            return;
        }
    }
}

/// Last shift of a chain. Each shift starts at the broker where the one before it ends.
struct Link {
    shift: Shift,
    /// Penalty of the chain before this shift.
    penalty_before: Penalty,
    previous: Option<Rc<Link>>,
}

impl Link {
    /// Returns the links of the chain, from the last to the first.
    fn chain(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |link| link.previous.as_deref())
    }
}

/// Cheapest known way to give a broker one spare partition. Without a chain, it takes one of its own.
#[derive(Clone, Default)]
struct Route {
    /// Change of the penalty, before the broker keeps that partition or passes one on.
    penalty: Penalty,
    last: Option<Rc<Link>>,
}

/// State of the search for one broker.
#[derive(Clone, Default)]
struct Routes {
    /// Route that can continue with any group.
    any_group: Route,
    /// Route that can continue with the visited group. Without a chain of its own, it continues `any_group`.
    this_group: Route,
    /// Penalty of keeping one more partition of the visited group.
    group_penalty: Penalty,
}

/// Brokers of one rack that may get copies.
struct RackReceivers {
    rack: Option<usize>,
    brokers: Vec<BrokerIndex>,
    /// Upper bound of their routes in the visited group. It saves looking at each of them.
    worst_route: Penalty,
}

/// Shift that makes a route cheaper.
#[derive(Clone, Copy)]
struct Offer {
    shift: Shift,
    penalty: Penalty,
}

struct ChainSearch<'a> {
    layout: &'a mut Layout,
    racks: Vec<RackReceivers>,
    routes: Vec<Routes>,
    /// Group that is being visited.
    group: usize,
    /// True if this visit has changed something that matters to other groups.
    affects_others: bool,
}

impl<'a> ChainSearch<'a> {
    fn new(layout: &'a mut Layout) -> Self {
        let mut by_rack: BTreeMap<Option<usize>, Vec<BrokerIndex>> = BTreeMap::new();
        for (broker, load) in layout.brokers.iter().enumerate().filter(|(_, load)| load.is_receiver) {
            by_rack.entry(load.rack).or_default().push(broker);
        }
        let racks = by_rack.into_iter().map(|(rack, brokers)| RackReceivers {
            rack,
            brokers,
            worst_route: Penalty::MAX,
        });

        let routes = vec![Routes::default(); layout.brokers.len()];
        let mut search = Self { layout, racks: racks.collect(), routes, group: 0, affects_others: false };
        search.forget_routes(&[]);
        search
    }

    /// Resets the routes whose penalty a chain has changed. Its shifts are given from the last to the first.
    fn forget_routes(&mut self, made: &[Shift]) {
        let group_of = |shift: &Shift| self.layout.placements[shift.partition].group;
        let groups: Vec<usize> = made.iter().map(group_of).collect();
        // Only the totals at the two ends change, and none in a circle.
        let ends = made
            .first()
            .zip(made.last())
            .map(|(last, first)| [first.from, last.to])
            .filter(|[from, to]| from != to);
        let is_end = |broker| ends.is_some_and(|ends| ends.contains(&broker));
        let is_outdated = |link: &Link| {
            let starts_at_end = link.previous.is_none() && is_end(link.shift.from);
            starts_at_end || groups.contains(&group_of(&link.shift))
        };

        for (broker, routes) in self.routes.iter_mut().enumerate() {
            let has_valid_chain =
                routes.any_group.last.as_ref().is_some_and(|last| !last.chain().any(is_outdated));
            // A route to an end may pay now, which is only noticed when it is found again.
            if !has_valid_chain || is_end(broker) {
                routes.any_group = Route { penalty: -self.layout.brokers[broker].total_saving(), last: None };
            }
        }
    }

    fn start_group_routes(&mut self) {
        for routes in &mut self.routes {
            routes.this_group = Route { penalty: routes.any_group.penalty, last: None };
            routes.group_penalty = 0;
        }
        for (&broker, &count) in &self.layout.group_counts[self.group] {
            self.routes[broker].this_group.penalty -= group_saving(count);
            self.routes[broker].group_penalty = GROUP_PAIR * Penalty::from(count);
        }
        for receivers in &mut self.racks {
            receivers.worst_route = Penalty::MAX;
        }
    }

    /// Returns true if the other groups need another visit.
    fn visit_group(&mut self, partitions: &[usize]) -> bool {
        self.group = self.layout.placements[partitions[0]].group;
        self.affects_others = false;
        self.start_group_routes();

        visit_until_settled(partitions, |partition| self.visit_partition(partition));
        self.affects_others
    }

    /// Makes a chain that ends with this partition, or extends routes with it. Returns false if neither is possible.
    fn visit_partition(&mut self, partition: usize) -> bool {
        let offers = self.offers(partition);

        let paying = offers.iter().filter(|offer| self.final_penalty(offer) < 0);
        let best = paying.min_by_key(|offer| {
            (self.final_penalty(offer), self.layout.tie_breaker(partition, offer.shift.to))
        });
        if best.is_some_and(|offer| self.make(&self.link(offer.shift), usize::MAX)) {
            return true;
        }

        let mut has_extended = false;
        for offer in offers {
            if offer.penalty >= self.routes[offer.shift.to].this_group.penalty {
                continue;
            }
            let link = self.link(offer.shift);
            if let Some(length) = self.paying_circle(&link, offer.penalty) {
                if self.make(&link, length) {
                    return true;
                }
            } else {
                self.extend_routes(link, offer.penalty);
                has_extended = true;
            }
        }
        has_extended
    }

    /// Returns the shifts of a partition that make a route cheaper.
    fn offers(&mut self, partition: usize) -> Vec<Offer> {
        let layout = &*self.layout;
        let placement = &layout.placements[partition];
        let mut offers = Vec::new();

        for from in placement.givers() {
            let released = self.routes[from].this_group.penalty - layout.holder_penalty(placement, from);
            for &(to, home_penalty) in &placement.homes {
                if placement.holders.contains(&to) {
                    continue;
                }
                let penalty =
                    released + home_penalty + layout.rack_penalty(placement, layout.brokers[to].rack, from);
                if penalty < self.routes[to].this_group.penalty {
                    offers.push(Offer { shift: Shift { partition, from, to }, penalty });
                }
            }
            if !placement.may_copy {
                continue;
            }

            for receivers in &mut self.racks {
                let penalty =
                    released + layout.copy_penalty + layout.rack_penalty(placement, receivers.rack, from);
                if penalty >= receivers.worst_route {
                    continue;
                }
                receivers.worst_route = Penalty::MIN;
                for &to in &receivers.brokers {
                    let known = self.routes[to].this_group.penalty;
                    receivers.worst_route = receivers.worst_route.max(known);
                    if penalty < known && layout.may_take(placement, to) {
                        offers.push(Offer { shift: Shift { partition, from, to }, penalty });
                    }
                }
            }
        }
        offers
    }

    /// Returns the change of the penalty if the chain ends with this offer.
    fn final_penalty(&self, offer: &Offer) -> Penalty {
        let to = offer.shift.to;
        offer.penalty + self.routes[to].group_penalty + self.layout.brokers[to].total_penalty()
    }

    /// Appends a shift to the route of its giver.
    fn link(&self, shift: Shift) -> Link {
        let routes = &self.routes[shift.from];
        let previous = routes.this_group.last.as_ref().or(routes.any_group.last.as_ref());
        Link { shift, penalty_before: routes.this_group.penalty, previous: previous.cloned() }
    }

    /// Returns the number of links at the end of a chain that return to their first broker and lower the penalty.
    fn paying_circle(&self, last: &Link, penalty: Penalty) -> Option<usize> {
        let broker = last.shift.to;
        for (position, first) in last.chain().enumerate() {
            if first.shift.from != broker {
                continue;
            }

            let mut change = penalty - first.penalty_before;
            let given_group = self.layout.placements[first.shift.partition].group;
            if given_group != self.group {
                change += self.routes[broker].group_penalty;
                change -= group_saving(self.layout.group_count(given_group, broker));
            }
            if change < 0 {
                return Some(position + 1);
            }
        }
        None
    }

    fn extend_routes(&mut self, link: Link, penalty: Penalty) {
        let routes = &mut self.routes[link.shift.to];
        routes.this_group = Route { penalty, last: Some(Rc::new(link)) };

        let penalty = penalty + routes.group_penalty;
        if penalty < routes.any_group.penalty {
            routes.any_group = Route { penalty, last: routes.this_group.last.clone() };
            self.affects_others = true;
        }
    }

    /// Makes the last shifts of a chain. The layout checks them again, because two may compete for a rack or a disk.
    fn make(&mut self, last: &Link, max_length: usize) -> bool {
        let shifts: Vec<Shift> = last.chain().take(max_length).map(|link| link.shift).collect();
        if !self.layout.try_shifts(&shifts, |change| change < 0) {
            return false;
        }

        self.affects_others = true;
        self.forget_routes(&shifts);
        self.start_group_routes();
        true
    }
}

/// Returns the penalty that a broker with `count` partitions of a group saves by giving up one.
fn group_saving(count: u32) -> Penalty {
    GROUP_PAIR * Penalty::from(count.saturating_sub(1))
}

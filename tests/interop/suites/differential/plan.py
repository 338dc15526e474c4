"""The clusters that are compared, and the scenarios that run on each."""

import itertools

from differential import administration, groups, nodes, records, security, shares
from differential.clusters import Clusters
from differential.scenario import Scenario
from differential.side import Target

_OF_CLIENTS = [
    records.plain_records, records.idempotent_producer, records.transactions, records.aborted_by_an_administrator,
    groups.offsets_without_members, groups.classic_group, groups.consumer_group, groups.streams_group,
    shares.share_consumer, shares.share_group, administration.topics, administration.configs, administration.cluster,
]  # fmt: skip
_OF_SECURITY = [security.acls, security.scram_users, security.delegation_tokens, security.logins]
_OF_NODES = [nodes.registered_brokers, nodes.quorum, nodes.controllers, shares.share_state]
_OPEN = [*_OF_CLIENTS, *_OF_SECURITY, *_OF_NODES, administration.broker_configs, administration.quotas]
_OPEN += [administration.configs, records.transactions, administration.topics]
_OPEN += [groups.abandoned_classic_group, records.fetches_at_the_size_limit]
_SECURED = [*_OF_SECURITY, administration.topics, administration.cluster, groups.offsets_without_members]
_REPLICATED = [records.records_of_other_leaders, *_OF_CLIENTS, administration.topics, records.records_of_other_leaders]
_REPLICATED += [nodes.standby_controller]


class Plan:
    """Runs the scenarios in turn until about `count` requests have been sent. `only` selects scenarios by name."""

    def __init__(self, schemas, results, seed, count, only=None):
        self._schemas, self._results, self._seed, self._count, self._only = schemas, results, seed, count, only
        self._parts, self._numbers = itertools.count(1), itertools.count(1)
        # The versions that `kr dev` serves, by listener and API.
        self.served = {}

    def one_node(self):
        with Clusters(self._schemas) as clusters:
            self._run(clusters, _OPEN, 0.65)
            self._run_one(clusters, records.removed_versions)
            self._run_one(clusters, records.rare_logs)
            self._send_missing_versions(clusters)
            self._run_one(clusters, groups.streams_founder_with_endpoint)
            self._run_one(clusters, records.rare_transactions)
            self._run_one(clusters, administration.internal_topics_deleted)

    def secured_node(self):
        with Clusters(self._schemas, is_secured=True) as clusters:
            self._run(clusters, _SECURED, 0.1)

    def three_nodes(self):
        with Clusters(self._schemas, 3) as clusters:
            self._run(clusters, _REPLICATED, 0.125)
            clusters.stop(3)
            self._run(clusters, _REPLICATED, 0.125)

    def _run(self, clusters, scenarios, share):
        for listener in ("broker", "controller"):
            for api in clusters.sides[1].connection(Target(listener)).ask("ApiVersions", 0, {})["ApiKeys"]:
                self.served[listener, self._schemas.name(api["ApiKey"])] = range(api["MinVersion"], api["MaxVersion"] + 1)
        # The number of a scenario is part of its seed. It must not depend on how many an earlier part has needed.
        self._numbers = itertools.count(10_000 * next(self._parts))
        end = self._results.sent.total() + share * self._count
        for scenario in itertools.cycle(each for each in scenarios if not self._only or each.__name__ in self._only):
            if self._results.sent.total() >= end:
                break
            self._run_one(clusters, scenario)

    def unsent(self):
        """Returns the listener, API and version of everything that `kr dev` serves but no request has used."""
        everything = [(*key, version) for key, versions in self.served.items() for version in versions]
        return [each for each in everything if not self._results.sent[each]]

    def _send_missing_versions(self, clusters):
        for _ in range(0 if self._only else 20):
            senders = {function for listener, api, _ in self.unsent() for function in self._results.senders[listener, api]}
            for scenario in sorted(senders, key=lambda function: function.__name__):
                self._run_one(clusters, scenario, prefers_unsent=True)

    def _run_one(self, clusters, function, prefers_unsent=False):
        scenario = Scenario(next(self._numbers), self._seed, clusters.sides, self._schemas, self.served, self._results)
        scenario.prefers_unsent = prefers_unsent
        scenario.run(function)

#pragma once
#include <chrono>

/// The catalog of health problems. The comment of an entry is its cause in docs/reference/problems.md; run
/// tests/tidy/problem_catalog.py after a change. Entries share a reason if their causes need different fixes.
namespace troupe::policies::health {

using std::chrono::seconds;

struct problem_kind {
  const char* reason; ///< It appears in the API and as a metric label, so it must not change.
  const char* fix;    ///< "NAME" stands for the subject without its type.
  /// The problem is listed only when it is raised again this long after the first time, which suits a retry loop.
  seconds grace{};
  /// Set if a user's object causes the problem and only that user is affected. It then does not fail `troupe doctor`.
  bool warning = false;
};

inline constexpr const char* check_server_and_disk =
    "Check that this node can reach an API server and write to its data directory.";
inline constexpr const char* check_control_plane =
    "Check the connection to the control plane, and its admission webhooks.";
inline constexpr const char* check_nft = "Check that nft is installed and works on the node.";
inline constexpr const char* check_disk_space = "Check the node's disk for errors and free space.";
inline constexpr const char* check_webhooks = "Check the API server and its admission webhooks.";
inline constexpr const char* check_store = "Check the store with 'troupe store members'.";
inline constexpr const char* check_cloud =
    "Check the cloud provider and the object's Events. The cloud controller keeps retrying.";
inline constexpr const char* start_members = "Run 'troupe store members', and start the members that are away.";
inline constexpr const char* report_crash =
    "Troupe restarts the actor. Unless the cause is a fault of the host, report this bug with the file from 'troupe "
    "doctor --bundle support.tar.gz'.";

// -- Hosts

/// An operation on the node's data directory has not returned. See docs/guide/high-availability.md.
inline constexpr problem_kind disk_unresponsive{
    "DiskUnresponsive",
    "Check the disk of NAME and its kernel log. The node returns by itself when the disk responds."};
/// The data directory of a node without the store has no free space or inodes. The node gets no new pods.
inline constexpr problem_kind data_disk_full{"DiskFull",
                                             "Free space or inodes on the disk of the data directory of NAME."};
/// Writes to the node's data directory take so long that they delay the cluster.
inline constexpr problem_kind disk_slow{
    "DiskSlow", "Reduce the load on the disk of NAME, or move its data directory to a faster disk.", {}, true};
/// Messages to a node take so long that they delay the cluster.
inline constexpr problem_kind link_slow{"LinkSlow", "Check the network connection of NAME.", {}, true};
/// A queue between two nodes reached its share of the memory budget. The nodes reconnect and retry by themselves.
inline constexpr problem_kind link_overflow{
    "LinkOverflow", "Check the network connection, the load and the memory budget of NAME.", {}, true};
/// The node's process has ended unexpectedly several times in a row.
inline constexpr problem_kind node_restarting{
    "NodeRestarting", "Look for the cause in the log of NAME, and for out-of-memory kills in its kernel log."};

// -- Store

/// The node cannot reach a majority of the store's voters. See docs/guide/high-availability.md.
inline constexpr problem_kind quorum_lost{
    "QuorumLost", "Run 'troupe store members', and start or reconnect the members that are down."};
/// The node's copy of a shard is missing or damaged. See docs/reference/store.md#outdated-or-missing-files.
inline constexpr problem_kind replica_damaged{
    "ReplicaDamaged", "No action is needed: Troupe is copying the shard from the other members."};
/// The repair needs a quorum of the other members.
inline constexpr problem_kind repair_needs_quorum{
    replica_damaged.reason,
    "Start the shard's other members, and Troupe will repair this one. If its disk is not mounted, mount it. If the "
    "others cannot reach a quorum, run 'troupe store recover' on an intact node, or restore a backup."};
/// Another member's release is too old for a repair.
inline constexpr problem_kind repair_needs_upgrade{
    replica_damaged.reason,
    "Upgrade all nodes that run the store, and Troupe will repair this one. Or remove this node and join it again."};
/// The damaged replica still runs, and the quorum needs it.
inline constexpr problem_kind only_replica_damaged{replica_damaged.reason, "See the problem StateLost."};
/// The previous repair did not last.
inline constexpr problem_kind replica_damaged_again{replica_damaged.reason,
                                                    "Check this node's disk. Troupe will retry."};
/// The repair failed on this node's disk.
inline constexpr problem_kind repair_failed{replica_damaged.reason,
                                            "Check this node's disk and its free space. Troupe will retry."};
/// The node has replaced its copy of a shard. See docs/reference/store.md#outdated-or-missing-files.
inline constexpr problem_kind replica_repaired{
    "ReplicaRepaired", "Check this node's disk. The former files are in the replica's subdirectory 'damaged'."};
/// The node cannot open its copy of a shard.
inline constexpr problem_kind replica_unavailable{
    "ReplicaUnavailable", "Resolve the error. Troupe keeps trying to open the replica.", seconds(3)};
/// The node cannot open its copy of an additional shard.
inline constexpr problem_kind shard_replica_unavailable{replica_unavailable.reason, "Check this node's disk.",
                                                        seconds(3)};
/// An operation on the node's copy of a shard failed.
inline constexpr problem_kind replica_failed{
    "ReplicaFailed", "Check this node's disk. Troupe replaces damaged data if the other members have a quorum."};
/// A member cannot read its Raft log.
inline constexpr problem_kind raft_log_unreadable{
    "RaftLogUnreadable", "Check this node's disk. Troupe replaces damaged data if the other members have a quorum."};
/// The node cannot check its copy of a shard.
inline constexpr problem_kind scrub_failing{"ScrubFailing", "Check this node's disk and its limit of open files.",
                                            seconds(60)};
/// A part of the store's only copy was lost while the node ran. The node postpones its own restarts. See
/// docs/guide/recovery.md#a-node-has-lost-state.
inline constexpr problem_kind state_lost{
    "StateLost",
    "Do not stop this node, because its open files may be the only complete copy. Start any other members, and "
    "Troupe will repair it. Otherwise run 'troupe store snapshot save FILE', stop the node, and restore FILE with "
    "--replace. If the save fails, restore the newest scheduled backup."};
/// A member cannot store the leader's snapshot.
inline constexpr problem_kind snapshot_failed{"SnapshotFailed", "Check this node's disk and its free space."};
/// The leader cannot send a snapshot.
inline constexpr problem_kind snapshot_not_sent{snapshot_failed.reason,
                                                "The leader retries. Check that member's disk and network."};
/// The leader cannot change a shard's members.
inline constexpr problem_kind membership_change_failing{"MembershipChangeFailing", start_members, seconds(60)};
/// One of a shard's hosts has had no working replica for 30 seconds.
inline constexpr problem_kind shard_degraded{
    "ShardDegraded", "Start Troupe on those nodes. If it is running, 'troupe status' there shows the cause.",
    seconds(30)};
/// No member of a shard responds.
inline constexpr problem_kind shard_unavailable{
    "ShardUnavailable", "Start the shard's hosts, which 'troupe store shards' lists.", seconds(10)};
/// A node's removal has emptied a shard. See docs/reference/store.md#the-only-host-of-a-shard-is-lost.
inline constexpr problem_kind shard_abandoned{"ShardAbandoned",
                                              "To keep its types on disk, move them with 'troupe store move'."};
/// The node has failed to read the shard map for a minute.
inline constexpr problem_kind shard_map_not_loaded{"ShardMapNotLoaded", start_members, seconds(60)};
/// The shard map cannot be decoded.
inline constexpr problem_kind shard_map_unreadable{
    "ShardMapUnreadable",
    "Upgrade this node to the version that the others run. If it has that version, restore a backup."};
/// The copy of a moved type differs from its source.
inline constexpr problem_kind shard_move_failing{"ShardMoveFailing",
                                                 "The copy is repeated. If this continues, run 'troupe store check'."};
/// A new shard or a move has made no progress for five minutes.
inline constexpr problem_kind shard_move_stalled{
    "ShardMoveStalled", "Run 'troupe store shards', and start the hosts of any shard without a leader.", seconds(300)};

// -- Capacity and backups

/// The node is close to its memory budget, so writes that add data can be rejected. See
/// docs/guide/recovery.md#free-space.
inline constexpr problem_kind near_memory_budget{
    "NearMemoryBudget", "Delete objects or scale workloads down, or give the node more memory (see --memory-budget)."};
/// The node is close to its storage quota, so writes that add data can be rejected. See
/// docs/guide/recovery.md#free-space.
inline constexpr problem_kind near_storage_quota{
    "NearStorageQuota", "Delete objects, or give the node more disk space (see --storage-quota)."};
/// The node runs no scheduler or controllers, because it is or was almost out of memory. See
/// docs/guide/recovery.md#if-the-controllers-are-paused.
inline constexpr problem_kind controllers_paused{
    "ControllersPaused",
    "Scale the largest workloads down and delete their pods or other objects directly with kubectl, or give the node "
    "more memory. The controllers resume by themselves."};
/// The node cannot measure its memory or disk, or cannot record or exchange the result.
inline constexpr problem_kind capacity_unknown{
    "CapacityUnknown",
    "Check that /proc is mounted, that the data directory is writable, and that all nodes run the same release. "
    "Until then, the node may not be protected from too much data."};
/// The store's disk is full.
inline constexpr problem_kind store_disk_full{"StoreDiskFull",
                                              "Free space or inodes on the disk of the data directory."};
/// The node cannot open the file that reserves space for deletions.
inline constexpr problem_kind disk_reserve_missing{
    "DiskReserveMissing", "Make the store's directory writable. Without the reserve, a full disk stops the store."};
/// Scheduled backups fail or are overdue, or the destination's marker is missing. See
/// docs/guide/backup-restore.md#monitor-backups.
inline constexpr problem_kind backup_degraded{
    "BackupDegraded", "Check the store, the backup directory and the S3 settings. The backup is retried."};
/// Scheduled backups of volumes fail.
inline constexpr problem_kind volume_backup_failed{backup_degraded.reason,
                                                   "See 'troupe backup status'. The backup is retried."};
/// A backup has omitted a lost shard. See docs/reference/store.md#the-only-host-of-a-shard-is-lost.
inline constexpr problem_kind backup_incomplete{
    "BackupIncomplete", "Start the shard's hosts, or remove a lost one with 'troupe node remove'."};
/// Files of a volume's backup are missing or corrupt. See docs/reference/backups.md#verification.
inline constexpr problem_kind volume_backup_damaged{
    "VolumeBackupDamaged",
    "Check the destination's disk and lifecycle rules. 'troupe backup list' shows the usable backups."};
/// A new backup has found that earlier data is lost.
inline constexpr problem_kind volume_backup_data_lost{
    volume_backup_damaged.reason,
    "Check the destination's disk and lifecycle rules. New backups upload the lost data again."};
/// After a volume backup, a post hook failed, or temporary data could not be deleted. See
/// docs/reference/backups.md#consistency-and-hooks.
inline constexpr problem_kind volume_cleanup_failed{
    "VolumeCleanupFailed", "Check that the application works, and run a failed post hook yourself."};
/// The node cannot read its record of pending cleanups.
inline constexpr problem_kind volume_cleanup_unreadable{volume_cleanup_failed.reason, "Check the node's disk."};

// -- Cluster membership

/// The node reaches neither a quorum of the store nor most control-plane nodes.
inline constexpr problem_kind node_isolated{
    "NodeIsolated", "Check the network of NAME, and start Troupe on the control-plane nodes that are down. If they "
                    "have moved, stop this node, run 'troupe node readdress SERVER=ADDRESS', and start it."};
/// A worker does not follow a server with an older store to a new address. See docs/guide/nodes.md#cloned-hosts.
inline constexpr problem_kind server_data_outdated{
    "ServerDataOutdated",
    "Stop the outdated copy, and start the original server. To accept the loss of the newer data instead, stop this "
    "worker, run 'troupe node readdress NAME=ADDRESS', and start it."};
/// The node has had no link to a member, or no response from it, for ten seconds.
inline constexpr problem_kind node_unreachable{
    "NodeUnreachable",
    "Start Troupe on that host and check the network. If addresses have changed, allow UDP port 6442 on the LAN, or "
    "see 'troupe node readdress --help'. If the host is permanently lost, run 'troupe node remove NAME', or without a "
    "quorum see 'troupe store recover --help'."};
/// A link is missing, and the node cannot search the LAN for members with new addresses.
inline constexpr problem_kind member_search_unavailable{
    "MemberSearchUnavailable", "Allow UDP port 6442 in that host's firewall, and stop any other process that uses it.",
    seconds(10), true};
/// The node has had no link to any host of a component for ten seconds.
inline constexpr problem_kind component_unavailable{"ComponentUnavailable",
                                                    "Start its host, or run 'troupe component add NAME --to HOST'."};
/// A second process used a node's identity, and was rejected. See docs/guide/nodes.md#cloned-hosts.
inline constexpr problem_kind node_cloned{
    "NodeCloned",
    "First check which host is the copy: the rejected one may be the original, with newer data. Stop the copy. When "
    "the original works, run 'troupe node reset' on the copy, and join it with another --node-name."};
/// A node that is newer than the restored backup must join again. See docs/reference/backups.md#nodes-after-a-restore.
inline constexpr problem_kind node_not_readmitted{"NodeNotReadmitted",
                                                  "Run 'troupe node reset' on that host, and join it again."};
/// A Node was deleted, but its host may still be a member.
inline constexpr problem_kind node_not_removed{"NodeNotRemoved", "Run 'troupe node remove NAME'."};
/// The node has failed to read the node records for a minute.
inline constexpr problem_kind node_records_not_loaded{"NodeRecordsNotLoaded", start_members, seconds(60)};
/// The node has failed to watch the node records for a minute.
inline constexpr problem_kind node_records_not_watched{node_records_not_loaded.reason, check_store, seconds(60)};
/// A node's record cannot be decoded. Its last readable version is used. Without one, the members of that node's shards
/// do not change.
inline constexpr problem_kind node_record_unreadable{
    "NodeRecordUnreadable",
    "Upgrade this node to the version that the others run. If it has that version, restore a backup."};
/// A peer has sent an unreadable list of nodes.
inline constexpr problem_kind peer_message_invalid{"PeerMessageInvalid", "Run the same version on all nodes."};
/// A member has sent an invalid Raft message.
inline constexpr problem_kind raft_message_invalid{peer_message_invalid.reason,
                                                   "Run 'troupe store check', and check that member's version."};
/// The node cannot save the list of members.
inline constexpr problem_kind roster_not_saved{"RosterNotSaved",
                                               "Free space or inodes on the disk of the data directory, or repair it."};
/// The node cannot listen for discovery queries.
inline constexpr problem_kind discovery_unavailable{"DiscoveryUnavailable",
                                                    "Free UDP port 6442, or join nodes with a token."};
/// The node cannot apply a change of its components.
inline constexpr problem_kind placement_not_applied{"PlacementNotApplied", check_server_and_disk, seconds(60)};
/// A certificate expires soon. See docs/guide/security.md#certificates.
inline constexpr problem_kind certificate_expiring{
    "CertificateExpiring",
    "For the CA, run 'troupe rotate ca'. For other certificates, check why their renewal fails.",
    {},
    true};
/// The renewal of a certificate fails. See docs/guide/security.md#certificates.
inline constexpr problem_kind certificate_not_renewed{"CertificateNotRenewed", check_server_and_disk, seconds(30)};
/// A key rotation has continued without a node. See docs/reference/security.md#workers-that-are-offline.
inline constexpr problem_kind node_keys_outdated{
    "NodeKeysOutdated",
    "Start the node, which then gets the new keys, or remove it with 'troupe node remove'.",
    {},
    true};
/// The CA was revoked while a node was offline.
inline constexpr problem_kind node_must_rejoin{
    node_keys_outdated.reason,
    "Run 'troupe token create' on a control-plane node, and then 'troupe join TOKEN' on the worker."};
/// The node cannot get or load the cluster's current keys.
inline constexpr problem_kind keys_not_updated{"KeysNotUpdated", check_server_and_disk, seconds(60)};
/// The node cannot get the keys of a rotation that it missed.
inline constexpr problem_kind key_catch_up_failed{
    "KeyCatchUpFailed", "Check 'troupe rotate status'. If the cause remains, join this node again.", seconds(10)};

// -- Hosts and settings

/// The node has replaced a damaged file in its data directory. See docs/guide/recovery.md.
inline constexpr problem_kind file_repaired{
    "FileRepaired", "Check the disk for errors, and for other processes that change the data directory."};
/// The node cannot rewrite a damaged file, and postpones its own restarts.
inline constexpr problem_kind file_not_repaired{
    "FileNotRepaired",
    "Make the data directory writable, and free space on its disk. Do not stop the node: it has the intact file in "
    "memory."};
/// The node cannot update its recovery copies.
inline constexpr problem_kind recovery_copy_not_saved{
    "RecoveryCopyNotSaved", "Free space or inodes on the disk of the data directory, or repair it.", seconds(10)};
/// The node ignores the host's clock. See docs/guide/recovery.md#wrong-clocks.
inline constexpr problem_kind clock_implausible{
    "ClockImplausible",
    "Synchronize the clock, for example with 'timedatectl set-ntp true'. If it is right, stop the node, delete the "
    "file 'clock' in its data directory, and start it again."};
/// The node cannot save the time. See docs/guide/recovery.md#wrong-clocks.
inline constexpr problem_kind clock_not_saved{"ClockNotSaved", "Check the disk of the data directory.", seconds(60)};
/// The host does not have the node's address. See docs/guide/networking.md#node-addresses.
inline constexpr problem_kind node_address_missing{
    "NodeAddressMissing", "Check the host's network, or restart the node with another --node-ip or --node-interface.",
    seconds(5)};
/// A node connects from another address than its own, and does not respond at its own.
inline constexpr problem_kind node_address_unreachable{
    "NodeAddressUnreachable",
    "Open that node's link port, or restart it with another --node-ip or --node-interface. A node behind NAT needs a "
    "cluster with --network wireguard.",
    seconds(5), true};
/// The node cannot read or watch the host's addresses and routes.
inline constexpr problem_kind host_network_unreadable{"HostNetworkUnreadable", "Allow the node to use netlink sockets.",
                                                      seconds(10)};
/// A periodic task of the node fails.
inline constexpr problem_kind lifecycle_step_failed{"LifecycleStepFailed", "Resolve the error. Troupe keeps trying.",
                                                    seconds(10)};
/// A host's flags differ from the cluster settings, as 'troupe config diff' shows. This is a warning.
inline constexpr problem_kind settings_differ{
    "SettingsDiffer", "Set the value with 'troupe config set', and remove the flag from all hosts.", {}, true};
/// The requested settings conflict, so they are not in effect.
inline constexpr problem_kind settings_invalid{
    "SettingsInvalid",
    "Correct the ConfigMap or Secret kube-system/troupe-settings. The previous settings still apply."};
/// A host failed with the requested settings, so they are not in effect.
inline constexpr problem_kind settings_reverted{
    "SettingsReverted", "Correct or remove the value with 'troupe config set' or 'troupe config unset'."};
/// A host has not applied the settings. It is offline, waits for a member of the store, has failed or runs an older
/// release.
inline constexpr problem_kind settings_pending{
    "SettingsPending", "Run 'troupe config get', and start, upgrade or remove the hosts that it names.", seconds(5)};
/// Components wait, because the host has no usable settings. See
/// docs/reference/settings.md#if-a-host-lacks-its-settings.
inline constexpr problem_kind settings_missing{
    "SettingsMissing", "Start a majority of the control plane. If a value is the cause, use 'troupe config set'."};
/// A host has failed to request its settings for a minute.
inline constexpr problem_kind settings_not_synced{"SettingsNotSynced", check_server_and_disk, seconds(60)};
/// An API server has failed to read or write the settings for a minute.
inline constexpr problem_kind settings_not_reconciled{
    "SettingsNotReconciled", "Check the store with 'troupe store members'. Hosts keep their current settings.",
    seconds(60)};
/// A host cannot write its copy of the settings.
inline constexpr problem_kind settings_not_saved{"SettingsNotSaved", check_server_and_disk, seconds(10)};
/// A host has replaced a damaged copy of the settings.
inline constexpr problem_kind settings_restored{"SettingsRestored", "Check this node's disk for errors.", {}, true};
/// A file in the manifests directory cannot be applied.
inline constexpr problem_kind manifests_not_applied{"ManifestsNotApplied",
                                                    "Correct or remove the file in this node's manifests directory."};
/// A deleted Node was the only host with a flag that the cluster does not store, such as --etcd-listen.
inline constexpr problem_kind host_flags_lost{"HostFlagsLost", "Restart another control-plane node with these flags."};
/// Manifests are on a host that has no API server, or may have stayed on a removed host.
inline constexpr problem_kind manifests_left_behind{
    "ManifestsLeftBehind",
    "Check that an API server host has the files in <data-dir>/manifests, and then delete them on NAME.",
    {},
    true};
/// An object was removed from a file in the manifests directory. Unlike k3s, Troupe does not delete it.
inline constexpr problem_kind manifest_object_not_deleted{
    "ManifestObjectNotDeleted",
    "Delete the object with kubectl. To keep it, add it to a file again, or rename its former file.",
    {},
    true};
/// The API has rejected an object that Troupe creates at startup.
inline constexpr problem_kind default_object_rejected{"DefaultObjectRejected",
                                                      "Remove the cause, and then run 'troupe restart' on the node."};
/// The node cannot write an object that every cluster has.
inline constexpr problem_kind default_object_not_written{
    "DefaultObjectNotWritten",
    "Check that the API accepts writes, and that no admission webhook or policy rejects this object.", seconds(60)};

// -- API server

/// The API server rejects watches, because it cannot reach a quorum. See docs/guide/high-availability.md.
inline constexpr problem_kind watches_unavailable{
    "WatchesUnavailable", "Run 'troupe store members', and start or reconnect the members that are down."};
/// A stored object cannot be decrypted or decoded. See docs/guide/troubleshooting.md#unreadable-objects.
inline constexpr problem_kind object_unreadable{
    "ObjectUnreadable", "If an encryption key is missing, restore the current pki directory and run 'troupe restart' "
                        "on the node. Otherwise, restore a "
                        "backup, or delete the object as described in docs/guide/troubleshooting.md."};
/// The node lacks a key for encryption at rest.
inline constexpr problem_kind encryption_secret_missing{
    "EncryptionSecretMissing", "Restore the current pki directory of this node, and restart it."};
/// A watch cache cannot follow the store.
inline constexpr problem_kind cache_stale{"CacheStale", check_store};
/// A watch cache cannot be compared with the store.
inline constexpr problem_kind cache_check_failing{"CacheCheckFailing", check_store};
/// A watch cache differed from the store, and was rebuilt.
inline constexpr problem_kind cache_inconsistent{
    "CacheInconsistent", "Clients have listed the type again. Report this as a bug, with the node's log."};
/// A request was admitted although a webhook failed.
inline constexpr problem_kind webhook_skipped{"WebhookSkipped",
                                              "Repair the webhook, or set its failurePolicy to Fail."};
/// A conversion webhook failed during an update, so the object's field managers may be inaccurate.
inline constexpr problem_kind managed_fields_not_converted{
    "ManagedFieldsNotConverted", "Check the CRD's conversion webhook.", {}, true};
/// The OpenTelemetry collector is unreachable or overloaded. Traces wait in a bounded queue.
inline constexpr problem_kind trace_export_failed{
    "TraceExportFailed", "Check that the collector runs, and that tracing-endpoint is its OTLP/HTTP port.", seconds(5)};
/// Some traces were not exported.
inline constexpr problem_kind traces_dropped{
    "TracesDropped", "Check tracing-endpoint and the collector's log, or lower tracing-sampling-rate.", {}, true};
/// The audit log cannot be written.
inline constexpr problem_kind audit_log_unwritable{"AuditLogUnwritable",
                                                   "Free disk space, or correct --audit-log-path and its permissions."};
/// Some audit events were not written.
inline constexpr problem_kind audit_events_lost{
    "AuditEventsLost", "Check the disk of the audit log, or log fewer requests with --audit-policy-file."};
/// An authentication or authorization webhook sent no valid response.
inline constexpr problem_kind auth_webhook_failed{"AuthWebhookFailed",
                                                  "Check that the webhook runs and that this node can reach it."};
/// The signing keys of an OIDC issuer cannot be read.
inline constexpr problem_kind oidc_keys_unavailable{
    "OIDCKeysUnavailable",
    "Check that this node can reach the issuer, and that it serves a valid discovery document and key set."};
/// A token's Secret cannot be labeled as used.
inline constexpr problem_kind token_use_not_recorded{
    "TokenUseNotRecorded", "Allow updates of this Secret. A token that appears unused is eventually invalidated."};
/// The client certificate for stock kubelets cannot be issued.
inline constexpr problem_kind kubelet_client_certificate_failed{"KubeletClientCertificateFailed",
                                                                "Check this node's certificates with 'troupe doctor'."};
/// An APIService serves an invalid discovery document.
inline constexpr problem_kind api_service_discovery_invalid{
    "APIServiceDiscoveryInvalid", "Check the server that the APIService refers to, or delete the APIService."};
/// The status of an APIService cannot be updated.
inline constexpr problem_kind api_service_status_not_written{
    "APIServiceStatusNotWritten", "Check the store, and the admission webhooks that match APIServices.", seconds(60)};

// -- Controllers and scheduler

/// The scheduler or the controllers cannot elect a leader.
inline constexpr problem_kind election_stuck{
    "ElectionStuck",
    "Check the store with 'troupe store members', and that no admission webhook or policy rejects Leases in "
    "kube-system.",
    seconds(30)};
/// An elected leader cannot start to act.
inline constexpr problem_kind leader_blocked{"LeaderBlocked",
                                             "Check with 'troupe store shards' that every shard has a leader."};
/// The node has failed to list or watch a type for a minute, and uses the last known objects.
inline constexpr problem_kind informer_stale{"InformerStale", "Run 'troupe doctor' on a control-plane node."};
/// The Secrets of an Ingress have been unreadable for a minute.
inline constexpr problem_kind ingress_secret_unavailable{informer_stale.reason, check_store, seconds(60)};
/// An informer had missed changes, and was rebuilt.
inline constexpr problem_kind informer_inconsistent{
    "InformerInconsistent", "Its subscribers receive the missed changes. Report this as a bug, with the node's log."};
/// The node cannot get the resource types from an API server.
inline constexpr problem_kind resource_types_outdated{"ResourceTypesOutdated",
                                                      "Check the link to the API server hosts.", seconds(60)};
/// The node cannot decode the resource types.
inline constexpr problem_kind resource_types_unreadable{resource_types_outdated.reason,
                                                        "Run the same version on all nodes."};
/// A controller has failed on one object for two minutes.
inline constexpr problem_kind reconcile_failing{
    "ReconcileFailing",
    "Resolve the error; the object's Events may have details. The controller keeps retrying.",
    {},
    true};
/// A controller cannot process an object.
inline constexpr problem_kind object_skipped{"ObjectSkipped",
                                             "This is a bug in Troupe. Report it with the object's YAML."};
/// A controller backs off, because its pods fail at once. See docs/internals/controllers.md#loops.
inline constexpr problem_kind pods_keep_failing{
    "PodsKeepFailing",
    "Correct the pod template or the node's settings. A change of the workload ends the delay.",
    {},
    true};
/// A controller backs off, because another client undoes its writes. See docs/internals/controllers.md#loops.
inline constexpr problem_kind write_conflict{
    "WriteConflict",
    "Stop the other writer. Look in the object's managedFields, and at mutating webhooks and policies.",
    {},
    true};
/// Another client keeps changing a pod's status.
inline constexpr problem_kind pod_status_conflict{
    write_conflict.reason, "Stop the other writer. Look in the pod's managedFields.", {}, true};
/// Another controller keeps changing a load balancer's address.
inline constexpr problem_kind balancer_overwritten{
    write_conflict.reason,
    "To use another load balancer, such as MetalLB, start Troupe with --disable load-balancer, or give the Service a "
    "loadBalancerClass.",
    {},
    true};
/// The garbage collector has failed on one object for two minutes.
inline constexpr problem_kind garbage_collection_failing{
    "GarbageCollectionFailing", "Resolve the error, or correct the object's ownerReferences.", {}, true};
/// The garbage collector has failed to list a resource of an API service for two minutes.
inline constexpr problem_kind api_service_list_failing{
    "APIServiceListFailing", "Check the server that the APIService refers to, or delete the APIService.", {}, true};
/// A StorageVersionMigration has made no progress for two minutes.
inline constexpr problem_kind storage_migration_stalled{
    "StorageMigrationStalled", "Fix the cause, or delete the StorageVersionMigration.", seconds(120), true};
/// The cloud controller has failed on one object for two minutes.
inline constexpr problem_kind cloud_sync_failing{"CloudSyncFailing", check_cloud, seconds(120)};
/// The failing object is a load balancer. This is a warning.
inline constexpr problem_kind balancer_sync_failing{cloud_sync_failing.reason, check_cloud, seconds(120), true};
/// The scheduler has no DeviceTaintRules. If its API server runs a release without them, it ignores them. Otherwise,
/// pods that need devices wait.
inline constexpr problem_kind device_taint_rules_unavailable{
    "DeviceTaintRulesUnavailable", "Upgrade all API servers, and run 'troupe doctor'.", seconds(30), true};
/// Some Events were not stored.
inline constexpr problem_kind events_dropped{
    "EventsDropped",
    "Workloads are not affected. If this continues, check the API server's load and webhooks.",
    {},
    true};

// -- Kubelet and pods

/// The kubelet cannot register its Node.
inline constexpr problem_kind node_registration_failed{"NodeRegistrationFailed", check_control_plane, seconds(60)};
/// The kubelet cannot read its Node.
inline constexpr problem_kind node_unreadable{"NodeUnreadable", check_control_plane, seconds(60)};
/// The kubelet cannot label its Node.
inline constexpr problem_kind node_labels_not_written{"NodeLabelsNotWritten", check_control_plane, seconds(60)};
/// The kubelet cannot update its Node's status.
inline constexpr problem_kind node_status_not_written{"NodeStatusNotWritten", check_control_plane, seconds(60)};
/// The kubelet cannot renew its Lease.
inline constexpr problem_kind node_lease_not_renewed{"NodeLeaseNotRenewed", check_control_plane, seconds(60)};
/// A component cannot write an annotation or a condition of its Node.
inline constexpr problem_kind node_update_failing{"NodeUpdateFailing", "Check the API server and its webhooks.",
                                                  seconds(60)};
/// A kubelet has returned no usable metrics.
inline constexpr problem_kind node_metrics_missing{"NodeMetricsMissing", "Check the node's kubelet."};
/// The node cannot open the kubelet's HTTPS port.
inline constexpr problem_kind kubelet_port_closed{
    "KubeletPortClosed",
    "Search this node's log for kubelet_port_closed, remove the cause, and run 'troupe restart' on the node."};
/// A pod mounts `/var/lib/kubelet`, which this node does not use. See docs/reference/nodes.md#the-kubelet-directory.
inline constexpr problem_kind kubelet_directory_unavailable{
    "KubeletDirectoryUnavailable", "Remove the cause, and run 'troupe restart' on the node.", {}, true};
/// The node cannot create the socket of the Pods API. See docs/reference/nodes.md#pods-api.
inline constexpr problem_kind pods_api_unavailable{"PodsAPIUnavailable",
                                                   "Correct the cause and run 'troupe restart' on the node."};
/// The node cannot enforce the memory limits of its pods.
inline constexpr problem_kind memory_cgroup_missing{
    "MemoryCgroupMissing", "Add cgroup_enable=memory to the kernel command line and reboot. On Raspberry Pi OS, edit "
                           "/boot/firmware/cmdline.txt."};
/// The node cannot configure the cgroups of the QoS classes.
inline constexpr problem_kind qos_not_applied{
    "QoSNotApplied", "Check the node's cgroups. Its pods may use more memory than --system-reserved leaves them."};
/// An attempt to free memory or disk space failed.
inline constexpr problem_kind pressure_not_relieved{
    "PressureNotRelieved", "Check the container runtime, and free memory or disk space on the node."};
/// The kubelet cannot write a pod's status.
inline constexpr problem_kind pod_status_rejected{"PodStatusRejected", check_webhooks, seconds(30)};
/// The kubelet cannot finish the deletion of a pod.
inline constexpr problem_kind pod_cleanup_failed{
    "PodCleanupFailed", "Check the pod's Events, its volume drivers and the admission webhooks.", seconds(60)};
/// The kubelet cannot release a pod's volumes.
inline constexpr problem_kind pod_volumes_not_released{pod_cleanup_failed.reason, "Check the pod's volume drivers.",
                                                       seconds(60)};
/// The kubelet cannot remove what deleted pods have left.
inline constexpr problem_kind orphan_cleanup_failed{
    "OrphanCleanupFailed", "Check the node's disk, and that the CSI drivers of deleted pods run on it.", seconds(300)};
/// A running pod's certificate has expired, or its refresh is late or was rejected. See
/// docs/reference/security.md#pod-certificates-and-trust-bundles.
inline constexpr problem_kind pod_certificate_not_refreshed{
    "PodCertificateNotRefreshed", "Check the signer. If it has rejected the request, recreate the pod.", {}, true};
/// The path of the static pods cannot be read.
inline constexpr problem_kind static_pods_unreadable{
    "StaticPodsUnreadable", "Make the path readable. Until then, changes to static pods are ignored.", seconds(2)};
/// A static pod's manifest is invalid.
inline constexpr problem_kind static_pod_invalid{"StaticPodInvalid", "Correct or remove the file.", seconds(2)};
/// Several manifests define the same static pod.
inline constexpr problem_kind static_pod_duplicated{"StaticPodDuplicated", "Remove or rename the other manifests."};
/// The mirror pod of a static pod cannot be written.
inline constexpr problem_kind mirror_pod_not_written{
    "MirrorPodNotWritten", "Check that the pod's namespace exists and admits the pod.", seconds(30), true};
/// A container's log cannot be rotated.
inline constexpr problem_kind log_not_rotated{"LogNotRotated", check_disk_space};
/// A pod's logs cannot be deleted.
inline constexpr problem_kind log_not_removed{"LogNotRemoved", "Check the node's disk, and remove the path."};
/// The node cannot write its `offline-state` file. See docs/guide/high-availability.md#workers-without-a-control-plane.
inline constexpr problem_kind offline_state_not_saved{"OfflineStateNotSaved", check_disk_space};
/// The node cannot delete its `offline-state` file. See
/// docs/guide/high-availability.md#workers-without-a-control-plane.
inline constexpr problem_kind offline_state_not_removed{
    "OfflineStateNotRemoved", "Delete the file from the data directory. It can contain Secrets."};
/// The node cannot use its `offline-state` file.
inline constexpr problem_kind offline_state_ignored{
    "OfflineStateIgnored", "Connect the node to the control plane. It then replaces the file."};

// -- Container runtime and images

/// The runtime does not list its containers.
inline constexpr problem_kind containers_not_listed{
    "ContainersNotListed", "Check the container runtime and the log of the node.", seconds(30)};
/// The runtime cannot watch for container exits with inotify.
inline constexpr problem_kind container_exits_not_watched{
    "ContainerExitsNotWatched", "Raise fs.inotify.max_user_instances and run 'troupe restart' on the node."};
/// A background operation on a container or sandbox failed.
inline constexpr problem_kind runtime_operation_failed{
    "RuntimeOperationFailed", "Check the container runtime, the network plugins and the node's disk."};
/// The runtime cannot read a part of its saved state.
inline constexpr problem_kind runtime_state_unreadable{"RuntimeStateUnreadable",
                                                       "Check the node's disk, and that its pods are running."};
/// The node's index of images is damaged.
inline constexpr problem_kind image_index_lost{"ImageIndexLost",
                                               "Load the images that came from archives again. Pods pull the others."};
/// The node's record of image credentials is damaged. See docs/reference/nodes.md#damaged-records.
inline constexpr problem_kind image_access_lost{
    "ImageAccessLost", "Remove the node's private images, stop the node, delete the file, and start the node."};
/// The node cannot save its record of image credentials.
inline constexpr problem_kind image_access_not_saved{
    "ImageAccessNotSaved", "Check the node's disk for errors and free space. The next pull writes the file again."};
/// A file with registry credentials is unreadable or malformed.
inline constexpr problem_kind registry_credentials_invalid{
    "RegistryCredentialsInvalid", "Correct the file. The next pull reads it again.", {}, true};
/// The node could not record the path of a registry flag, so mirrors and `troupe image pull` may not use it.
inline constexpr problem_kind registry_settings_not_saved{
    "RegistrySettingsNotSaved", "Check the node's disk, and run 'troupe restart' on the node."};
/// The configuration of the credential providers cannot be loaded.
inline constexpr problem_kind credential_providers_invalid{"CredentialProvidersInvalid",
                                                           "Correct the file and run 'troupe restart' on the node."};
/// A credential provider's binary is missing.
inline constexpr problem_kind credential_provider_missing{
    "CredentialProviderMissing", "Install the provider's binary. The next pull of a matching image checks it again."};
/// A call of a credential provider failed.
inline constexpr problem_kind credential_provider_failed{"CredentialProviderFailed",
                                                         "Check the provider's binary and configuration."};

// -- Volumes and devices

/// A pod's volume does not respond when the node measures it.
inline constexpr problem_kind volume_unresponsive{"VolumeUnresponsive", "Check the volume's server and driver.",
                                                  seconds(10), true};
/// After a restart, the kubelet cannot take over a running pod's volume.
inline constexpr problem_kind volume_not_adopted{
    "VolumeNotAdopted", "Check the volume's driver or server. The pod's containers cannot restart.", seconds(120),
    true};
/// The node's record of a CSI volume is unreadable.
inline constexpr problem_kind volume_record_unreadable{
    "VolumeRecordUnreadable", "Check whether the volume is still staged or attached on the node."};
/// The node cannot log out of an iSCSI target.
inline constexpr problem_kind iscsi_logout_failed{"ISCSILogoutFailed",
                                                  "Log out of the target with iscsiadm if no pod uses it."};
/// A kubelet plugin cannot register.
inline constexpr problem_kind plugin_registration_failed{
    "PluginRegistrationFailed", "Check the plugin's pod. If the plugin was uninstalled, remove the socket.",
    seconds(120), true};
/// The node cannot synchronize its CSI state with the API.
inline constexpr problem_kind csi_sync_failed{"CSISyncFailed", check_webhooks, seconds(60)};
/// The CSINode still lists a driver that has stopped.
inline constexpr problem_kind csi_node_outdated{
    "CSINodeOutdated", "Remove the driver from the node's CSINode, or start the driver again."};
/// The node cannot create the socket for device plugins.
inline constexpr problem_kind device_plugins_unavailable{"DevicePluginsUnavailable",
                                                         "Correct the cause and run 'troupe restart' on the node."};
/// A device plugin cannot register, or does not list its devices.
inline constexpr problem_kind device_plugin_not_ready{"DevicePluginNotReady", "Check the plugin's log.", seconds(20)};
/// The node's record of allocated devices is damaged. See docs/reference/nodes.md#damaged-records.
inline constexpr problem_kind device_allocations_lost{"DeviceAllocationsLost",
                                                      "Recreate the node's pods that use devices."};
/// The node cannot save its record of allocated devices.
inline constexpr problem_kind device_allocations_not_saved{"DeviceAllocationsNotSaved", check_disk_space};
/// The health stream of a DRA driver has failed for a minute.
inline constexpr problem_kind device_health_unavailable{"DeviceHealthUnavailable", "Check the log of the DRA driver.",
                                                        seconds(60)};
/// The node cannot create the socket of the PodResources API.
inline constexpr problem_kind pod_resources_unavailable{"PodResourcesUnavailable",
                                                        "Correct the cause and run 'troupe restart' on the node."};
/// The record of a prepared ResourceClaim is unreadable.
inline constexpr problem_kind claim_record_unreadable{
    "ClaimRecordUnreadable", "Release the devices with their DRA driver, and remove the file."};
/// A pod's ResourceClaims cannot be unprepared.
inline constexpr problem_kind claim_cleanup_failed{"ClaimCleanupFailed", "Check that the DRA driver runs on the node.",
                                                   seconds(300)};
/// The ResourceSlices of a stopped driver cannot be deleted.
inline constexpr problem_kind resource_slices_not_removed{"ResourceSlicesNotRemoved", check_webhooks};

// -- Networking

/// The node cannot write the nftables rules of Services.
inline constexpr problem_kind service_rules_not_written{"ServiceRulesNotWritten", check_nft, seconds(30)};
/// The node cannot read back the rules of Services.
inline constexpr problem_kind service_rules_not_checked{"ServiceRulesNotChecked", check_nft, seconds(30)};
/// The node cannot write the nftables rules of NetworkPolicies.
inline constexpr problem_kind network_policies_not_enforced{"NetworkPoliciesNotEnforced", check_nft, seconds(30)};
/// The node cannot read back the rules of NetworkPolicies.
inline constexpr problem_kind network_policies_not_checked{"NetworkPoliciesNotChecked", check_nft, seconds(30)};
/// The node cannot set up masquerading for its pods.
inline constexpr problem_kind masquerading_failed{"MasqueradingFailed", check_nft, seconds(10)};
/// The node cannot delete connection tracking or session affinity entries.
inline constexpr problem_kind stale_connections{"StaleConnections",
                                                "Restart the clients that still send to a removed endpoint."};
/// The node cannot listen on a Service's healthCheckNodePort.
inline constexpr problem_kind health_check_port_closed{
    "HealthCheckPortClosed", "Stop the process that uses the healthCheckNodePort.", seconds(30)};
/// The node cannot write the routes to other nodes' pods.
inline constexpr problem_kind routes_not_written{"RoutesNotWritten",
                                                 "Check the node's interfaces, routes and firewall.", seconds(30)};
/// The node cannot configure WireGuard.
inline constexpr problem_kind wireguard_failed{
    "WireGuardFailed", "Check that wg is installed, and that its UDP port is free.", seconds(30)};
/// The node cannot remove the kernel objects of a stopped component.
inline constexpr problem_kind cleanup_failed{
    "CleanupFailed", "Kernel objects of a stopped component may remain. To retry, run 'troupe restart' on the node."};
/// The node cannot start or configure HAProxy.
inline constexpr problem_kind ingress_proxy_failed{
    "IngressProxyFailed", "Check that HAProxy is installed, and that its ports are free.", seconds(30)};
/// A pod uses a host port of the built-in ingress controller.
inline constexpr problem_kind ingress_port_taken{
    "IngressPortTaken", "Delete the pod, or give the Ingresses the class of the controller that should serve them."};
/// The node cannot announce load balancer addresses.
inline constexpr problem_kind announcement_failed{"AnnouncementFailed",
                                                  "Run the node as root, and check its network interfaces."};
/// The node cannot announce the virtual IP, for example because it has no interface in that subnet. See
/// docs/guide/high-availability.md.
inline constexpr problem_kind virtual_ip_unavailable{"VirtualIPUnavailable",
                                                     "Set api-vip to an unused address in the subnet of the nodes."};
/// The node's API server has failed reads for 30 seconds. See docs/guide/high-availability.md.
inline constexpr problem_kind virtual_ip_probe_failed{
    "VirtualIPProbeFailed", "Check that the node reaches a quorum. Until then, it cannot hold the virtual IP.",
    seconds(30)};
/// The cluster DNS cannot listen on its address.
inline constexpr problem_kind dns_not_listening{
    "DNSNotListening", "Check that the node may add the address and listen on it.", seconds(30)};
/// The node could not start, contact or stop the process that serves DNS during restarts. See
/// docs/reference/networking.md#dns-during-restarts.
inline constexpr problem_kind dns_handover_failed{
    "DNSHandoverFailed", "DNS queries may have failed during a restart. End any process named troupe-dns.", {}, true};
/// Cluster DNS skips a part of the ConfigMap coredns or coredns-custom.
inline constexpr problem_kind dns_settings_ignored{
    "DNSSettingsIgnored", "Correct or remove these lines of the ConfigMap in kube-system.", {}, true};
/// The upstream DNS servers failed to resolve the target of an ExternalName Service.
inline constexpr problem_kind external_name_not_resolved{
    "ExternalNameNotResolved", "Check that the node reaches its upstream DNS servers, and that they resolve the name."};
/// A CNI add-on has no effect. See docs/guide/networking.md#multus-and-service-meshes.
inline constexpr problem_kind cni_configuration_ignored{
    "CNIConfigurationIgnored",
    "To use that network, start the cluster with --disable network. Otherwise remove the file.",
    {},
    true};
/// A CNI configuration keeps new pods from starting. See docs/guide/networking.md#multus-and-service-meshes.
inline constexpr problem_kind cni_configuration_invalid{"CNIConfigurationInvalid", "Correct or remove the file."};
/// The node cannot write its CNI files for add-ons. See docs/guide/networking.md#multus-and-service-meshes.
inline constexpr problem_kind cni_configuration_not_published{
    "CNIConfigurationNotPublished", "Check the directory's permissions and free space.", {}, true};

// -- Actors and chaos tests

/// A part of the node restarts again and again.
inline constexpr problem_kind actor_keeps_failing{"ActorKeepsFailing",
                                                  "Resolve the error. Troupe keeps restarting it."};
/// Troupe no longer restarts the failing part.
inline constexpr problem_kind actor_abandoned{actor_keeps_failing.reason,
                                              "Resolve the error, and run 'troupe restart' on the node."};
/// An actor has thrown an exception.
inline constexpr problem_kind actor_crashed{"ActorCrashed", report_crash};
/// An actor has detected a bug.
inline constexpr problem_kind invariant_violated{"InvariantViolated", report_crash};
/// An administrator has paused an actor, so its work waits.
inline constexpr problem_kind actor_paused{
    "ActorPaused", "Run 'troupe inspect resume ACTOR', or wait until the pause ends.", {}, true};
/// An actor does not return from a message. See docs/reference/inspect.md#actors.
inline constexpr problem_kind handler_stuck{
    "ActorStalled", "Run 'troupe inspect actor ACTOR' to see its stack. Unless it waits for a faulty disk, restart the "
                    "node, and report this bug with the file from 'troupe doctor --bundle support.tar.gz'."};
/// An actor does not handle its messages, although a thread is free.
inline constexpr problem_kind mailbox_stalled{
    handler_stuck.reason, "Run 'troupe inspect actor ACTOR' to see what it waits for. If this lasts, restart it."};
/// An actor has a lasting backlog that load does not explain.
inline constexpr problem_kind actor_slow{
    "ActorSlow", "Run 'troupe inspect actor ACTOR' to see which messages are slow.", {}, true};
/// The node could not save its flight recorder after a crash or a stall.
inline constexpr problem_kind recording_not_saved{"RecordingNotSaved", check_disk_space, {}, true};
/// A fault of a chaos test is active. See docs/reference/app-scenarios.md#how-faults-end.
inline constexpr problem_kind fault_injected{
    "FaultInjected", "Wait for it to end, or run 'troupe chaos heal'.", {}, true};
/// The node cannot undo a fault. See docs/reference/app-scenarios.md#how-faults-end.
inline constexpr problem_kind fault_not_undone{"FaultNotUndone", "Delete the pod that the file names."};

} // namespace troupe::policies::health

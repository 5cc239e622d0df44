//! Who the other nodes are, and whether this node can reach them.

use std::mem;
use std::time::SystemTime;

use crate::convert::{copy_each, create, list, system_time, text, text_unless_empty};
use crate::error::{Result, check};
use crate::{Engine, sys};

/// A member of the view, as this node sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViewMember {
    /// The member's name.
    pub name: String,
    /// An IP address or an unresolved host name, with the port if that differs from this node's.
    pub address: String,
    /// The last known incarnation of its process, or 0 if it has never been seen.
    pub incarnation: u64,
    /// Whether it is up, as of the latest event.
    pub up: bool,
}

/// The members of the cluster as this node sees them. Another node's view may differ.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct View {
    /// Increases with each view on this node.
    pub id: u64,
    /// The name of this node, which is always a member.
    pub name: String,
    /// The other members.
    pub members: Vec<ViewMember>,
}

/// A node that is known to this node, whether or not it is in the view.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Member {
    /// The node's name.
    pub name: String,
    /// As in a view. It is empty if the node's entry is unreadable.
    pub address: String,
    /// Where the node was found: `config`, `etcd` or `host`.
    pub source: String,
    /// Why the node cannot be a peer.
    pub refusal: Option<String>,
    /// The incarnation of its process, or 0 if that is unknown.
    pub incarnation: u64,
    /// When the node appeared, came up or went down.
    pub since: SystemTime,
    /// Whether `source` lists the node now.
    pub listed: bool,
    /// Whether the node responds now.
    pub answers: bool,
}

/// The reasons why a node may be unable to reach its peers.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// What is known to be wrong with the device or its link, or why the engine has failed.
    pub device_error: Option<String>,
    /// The names of the peers that have never been up, sorted.
    pub unseen_peers: Vec<String>,
    /// Whether any peer has been up since the start.
    pub has_seen_peer: bool,
    /// Whether the node receives updates from etcd.
    pub is_etcd_connected: bool,
    /// With etcd, the endpoint that is in use or was tried last.
    pub etcd_endpoint: Option<String>,
    /// Why etcd is not connected, if that is known.
    pub etcd_error: Option<String>,
}

impl Engine {
    /// The current view, for diagnostics and tests. The call briefly takes a lock.
    pub fn view(&self) -> Result<View> {
        // SAFETY: the struct may be all zeros, and the strings are copied before they are freed.
        unsafe {
            let raw = create(|out| sys::bowline_engine_view(self.node.raw, out))?;
            let member = |at| {
                let mut it =
                    sys::bowline_view_member { size: mem::size_of::<sys::bowline_view_member>(), ..mem::zeroed() };
                check(sys::bowline_view_member_at(raw, at, &mut it))?;
                Ok(ViewMember {
                    name: text(it.name),
                    address: text(it.address),
                    incarnation: it.incarnation,
                    up: it.up != 0,
                })
            };
            let members: Result<_> = (0..sys::bowline_view_member_count(raw)).map(member).collect();
            let (id, name) = (sys::bowline_view_id(raw), text(sys::bowline_view_self(raw)));
            sys::bowline_view_free(raw);
            Ok(View { id, name, members: members? })
        }
    }

    /// Every node that is configured or has been found. The call waits for the control thread.
    pub fn members(&self) -> Result<Vec<Member>> {
        self.node.check_no_claim()?;
        // SAFETY: the strings are copied during the callback.
        unsafe {
            list(
                |on_each, context| sys::bowline_engine_members(self.node.raw, on_each, context),
                |it| Member {
                    name: text(it.name),
                    address: text(it.address),
                    source: text(it.source),
                    refusal: text_unless_empty(it.refusal),
                    incarnation: it.incarnation,
                    since: system_time(it.since_ns),
                    listed: it.listed != 0,
                    answers: it.answers != 0,
                },
            )
        }
    }

    /// Problems with the device and with etcd, and the peers that have never been up. It also works after the stop.
    pub fn health(&self) -> Result<Health> {
        // SAFETY: the strings are copied during the callback, of which there is one.
        let mut found = unsafe {
            list(
                |on_each, context| sys::bowline_engine_health(self.node.raw, on_each, context),
                |it| Health {
                    device_error: text_unless_empty(it.device_error),
                    unseen_peers: copy_each(it.unseen_peers, it.unseen_peer_count, text),
                    has_seen_peer: it.has_seen_peer != 0,
                    is_etcd_connected: it.is_etcd_connected != 0,
                    etcd_endpoint: text_unless_empty(it.etcd_endpoint),
                    etcd_error: text_unless_empty(it.etcd_error),
                },
            )
        }?;
        Ok(found.swap_remove(0))
    }
}

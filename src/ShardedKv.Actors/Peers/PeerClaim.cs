using Akka.Event;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>
/// Tracks which process holds the peer's name on a link, and how far it is trusted (<see cref="PeerTrust"/>). It logs
/// when a process is rejected or only partly trusted.
/// </summary>
/// <param name="proof">The interval that is passed to <see cref="NameClaims"/>.</param>
internal sealed class PeerClaim(TimeSpan proof, ILoggingAdapter log)
{
    private readonly NameClaims _claims = new(proof);
    private KnownPeer? _known;
    private PeerIdentity? _identity;
    private NameClaim? _second;

    public PeerTrust Trust { get; private set; }

    /// <summary>The process that is accepted as the peer, or null if there is none.</summary>
    public NameClaim? Holder => _claims.Holder;

    /// <summary>Applies the cluster's record of the peer, and evaluates the trust again.</summary>
    public void Expect(KnownPeer known)
    {
        _known = known;
        if (Holder is not null)
        {
            UpdateTrust(_identity!);
        }
    }

    /// <summary>
    /// Checks a hello's claim to the peer's name. A second process with that name is rejected. Otherwise the meta group
    /// would take it for the node's return, and count the first process's data as lost.
    /// </summary>
    /// <param name="heardAt">When data last arrived on the link.</param>
    public NameClaimResult CheckClaim(PeerIdentity peer, MonotonicTime heardAt, MonotonicTime now)
    {
        var claim = new NameClaim(peer.Incarnation, peer.Address);
        var verdict = _claims.Evaluate(claim, isKnown: _known is not null && Trust == PeerTrust.All, heardAt, now);
        if (verdict == NameClaimResult.IsNode)
        {
            UpdateTrust(peer);
        }
        else if (verdict == NameClaimResult.IsSecond && _second != claim)
        {
            _second = claim;
            log.Error(
                "Rejected a second process named {0} at {1}, because the first one is running at {2}. {3}",
                peer.Node,
                peer.Address,
                Holder!.Address,
                peer.Incarnation == Holder.Incarnation
                    ? "Both use copies of the same data directory: stop one of them and move its copy away."
                    : "Give the second process a different node name.");
        }

        return verdict;
    }

    public void Lost()
    {
        _claims.Lost();
        Trust = PeerTrust.None;
    }

    private void UpdateTrust(PeerIdentity peer)
    {
        var before = _identity == peer ? Trust : PeerTrust.All;
        _identity = peer;
        Trust = PeerTrusts.Evaluate(peer, _known);
        if (Trust == PeerTrust.NodeMessages && before != Trust)
        {
            log.Info(
                _known!.Incarnation == peer.Incarnation
                    ? "Node {0} has moved to {1}; its replicas take part again once the meta group has the new address. "
                        + "If the others have no majority without it, restart them with that address in sharded-kv.bootstrap.nodes"
                    : _known.Incarnation == RecoveryRecord.NoDirectory
                    ? "Node {0}, which a recovery has given up, has come back at {1}; "
                        + "it is admitted only with an empty data directory"
                    : "Node {0} has come back at {1} with a new data directory; "
                        + "it is waiting for the meta group to admit it as a new node",
                peer.Node,
                peer.Address);
        }
    }
}

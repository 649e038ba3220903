using System.Collections.Immutable;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Peers;

/// <summary>What this end of a link says of its node.</summary>
/// <param name="link">Names this start of this end.</param>
internal sealed class SelfAtLink(PeerIdentity identity, ulong link)
{
    private DiskReport _disk = DiskReport.Fine;
    private ImmutableArray<GroupLeader> _leads = [];

    public PeerIdentity Identity { get; private set; } = identity;

    /// <param name="message">An <see cref="IdentityIs"/>, <see cref="DiskIs"/> or <see cref="LeadsAre"/>.</param>
    /// <returns>Whether the peer is to hear of it at once.</returns>
    public bool Take(object message)
    {
        switch (message)
        {
            case IdentityIs identity:
                Identity = identity.Identity;
                return true;
            case DiskIs disk:
                var isOther = disk.Disk != _disk;
                _disk = disk.Disk;
                return isOther;
            case LeadsAre leads:
                var areOthers = !leads.Leads.SequenceEqual(_leads);
                _leads = leads.Leads;
                return areOthers;
            default:
                throw new ArgumentException($"{message.GetType().Name} does not describe this node", nameof(message));
        }
    }

    /// <param name="peerLink">The start of the peer's end that was heard last; 0: none.</param>
    /// <param name="quarantinedUid">As in <see cref="RemotingQuarantine"/>.</param>
    public PeerWire.Hello Hello(ulong peerLink, long? quarantinedUid) =>
        new(Identity, link, peerLink) { Disk = _disk, Leads = _leads, QuarantinedUid = quarantinedUid };

    /// <summary>To a second process under the peer's name: who the first is.</summary>
    public PeerWire.Hello HelloOfTheFirst(NameClaim? first) => new(Identity, link, 0) { First = first };
}

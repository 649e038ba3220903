using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Recoveries;

/// <summary>What a read-only node does in case the voters are lost. It records when it last heard from each of them,
/// and notices when a recovery has made it a voter. One caller, the node actor.</summary>
/// <param name="self">The node as its settings describe it.</param>
internal sealed class Standby(NodeRecord self, string dataDirectory, NodeClock clock, ILoggingAdapter log)
{
    /// <summary>A crash makes the last contact look older by at most this much.</summary>
    private const long SaveMilliseconds = 5_000;

    private MonotonicTime? _savedAt;
    private bool _isUnsaved;

    /// <inheritdoc cref="Engine.Recoveries.NodeSurvey.Contacts"/>
    public ImmutableDictionary<string, long> Contacts { get; private set; } = ContactsFile.Read(dataDirectory);

    public void Hear(PeerIdentity peer, MetaState? meta)
    {
        if (meta is not null && meta.IsReadOnly(self.Name) && meta.Nodes.TryGetValue(peer.Node, out var known)
            && !known.IsReadOnly && known.Incarnation == peer.Incarnation)
        {
            (Contacts, _isUnsaved) = (Contacts.SetItem(peer.Node.Value, clock.Wall), true);
        }
    }

    public void Tick()
    {
        if (!_isUnsaved || clock.Now.Milliseconds - _savedAt?.Milliseconds < SaveMilliseconds)
        {
            return;
        }

        _savedAt = clock.Now;
        try
        {
            ContactsFile.Write(dataDirectory, Contacts);
            _isUnsaved = false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full or broken disk is reported elsewhere, and this is tried again.
            log.Debug("Cannot record when this node last heard from the voters: {0}", failure.Message);
        }
    }

    /// <returns>What the node says of itself from now on. Its peers have been told if that has changed.</returns>
    public PeerIdentity Follow(MetaState meta, PeerIdentity identity, PeerTable peers)
    {
        Contacts = Contacts.RemoveRange(Contacts.Keys.Where(name => !meta.Nodes.ContainsKey(new NodeName(name))));
        if (!identity.IsReadOnly || !Registration.IsPromoted(meta, self))
        {
            return identity;
        }

        log.Warning(
            "A recovery has made this node a voter, so it ignores sharded-kv.node.read-only and "
            + "sharded-kv.node.refuse-writes. Remove them from its settings");
        var voter = identity with { IsReadOnly = false, IsTemporary = false };
        peers.TellAll(new IdentityIs(voter));
        return voter;
    }
}

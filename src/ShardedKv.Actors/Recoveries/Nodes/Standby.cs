using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Peers;
using ShardedKv.Actors.Time;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;

namespace ShardedKv.Actors.Recoveries;

/// <summary>What a read-only node does in case the voters are lost. It saves its <see cref="StandbyRecord"/>, and
/// notices when a recovery has made it a voter. One caller, the node actor.</summary>
/// <param name="self">The node as its settings describe it.</param>
/// <param name="onDisk">Runs work that may wait for the disk, beside the node actor.</param>
internal sealed class Standby(
    NodeRecord self, string dataDirectory, NodeClock clock, Action<Action> onDisk, ILoggingAdapter log)
{
    /// <summary>If only the times have changed, they are saved this often.</summary>
    private const long SaveTimesMilliseconds = 5_000;

    private readonly StandbyRecorder _notes = new(ContactsFile.Read(dataDirectory, self.Incarnation));
    private readonly Lock _writing = new();
    private MonotonicTime? _savedAt;
    private volatile StandbyRecord? _saved;
    private volatile bool _isSaving;
    private bool _isClosed;

    public StandbyRecord Record => _notes.Record;

    public void Hear(PeerIdentity peer, MetaState? meta, LocalReplicas<IActorRef> replicas)
    {
        if (meta is not null && meta.IsReadOnly(self.Name) && meta.Nodes.TryGetValue(peer.Node, out var known)
            && !known.IsReadOnly && known.Incarnation == peer.Incarnation)
        {
            _notes.RecordContact(peer.Node, clock.Wall, meta, replicas);
        }
    }

    /// <summary>Called once a second.</summary>
    public void Tick(MetaState? meta, LocalReplicas<IActorRef> replicas)
    {
        if (_isSaving || meta?.IsReadOnly(self.Name) != true)
        {
            return;
        }

        _notes.RecordCommits(replicas);
        var (record, now) = (Record, clock.Now);
        var areTimesDue = record != _saved && now.Milliseconds - _savedAt?.Milliseconds >= SaveTimesMilliseconds;
        if (areTimesDue || !ReferenceEquals(record.Commits, _saved?.Commits))
        {
            (_savedAt, _isSaving) = (now, true);
            onDisk(() => Save(record));
        }
    }

    /// <summary>Nothing is written once this has returned, so another process may take the data directory.</summary>
    public void Close()
    {
        lock (_writing)
        {
            _isClosed = true;
        }
    }

    /// <returns>What the node says of itself from now on. Its peers have been told if that has changed.</returns>
    public PeerIdentity Update(MetaState meta, PeerIdentity identity, PeerTable peers)
    {
        _notes.ForgetRemoved(meta);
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

    private void Save(StandbyRecord record)
    {
        try
        {
            lock (_writing)
            {
                if (!_isClosed)
                {
                    ContactsFile.Write(dataDirectory, self.Incarnation, record);
                    _saved = record;
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // A full or broken disk is reported elsewhere, and this is tried again.
            log.Debug("Cannot record how far this read-only node has come: {0}", failure.Message);
        }
        finally
        {
            _isSaving = false;
        }
    }
}

using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Google.Protobuf;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>The replicated state machine of the meta group (g0). It decodes each committed entry, lets
/// <see cref="MetaRules"/> decide its commands, and stores the result.</summary>
/// <remarks>
/// <para>One thread calls <see cref="Apply"/>, with the entries in log order. Other threads may read
/// <see cref="State"/> and <see cref="LogTime"/>.</para>
/// <para>Each entry is written as one store batch, which includes the state and the remembered replies. The new state
/// becomes visible only after that write. An entry that was applied before is skipped, and a command whose request ID
/// is still remembered gets its earlier reply without running again.</para>
/// </remarks>
internal sealed class MetaGroupMachine : IGroupMachine
{
    private readonly IOrderedStore store;
    private readonly RememberedRequests remembered;
    private readonly StateHashes hashes;
    private long logTime;
    private volatile MetaState? state;

    /// <summary>Loads the state from the store, which may be empty.</summary>
    /// <exception cref="CoreFormatException">The store has a newer format or feature level than this version
    /// supports.</exception>
    public MetaGroupMachine(IOrderedStore store)
    {
        this.store = store;
        using var snapshot = store.Snapshot();
        var requests = 0L;
        if (snapshot.TryGet(StoreKeys.MetaState, out var row))
        {
            var message = Messages.Parse(MetaStateMessage.Parser, row);
            var configurations = snapshot.Scan(StoreKeys.MetaConfigurationsFirst, StoreKeys.MetaConfigurationsEnd)
                .Select(pair => Messages.Parse(ConfigurationMessage.Parser, pair.Value));
            state = MetaStateCodec.Read(message, ConfigurationChanges.ReadAll(configurations));
            if (state.FeatureLevel > FeatureLevels.Known)
            {
                // This version would drop the fields that it does not know when it next writes the state.
                throw new CoreFormatException(
                    $"the cluster is at feature level {state.FeatureLevel}, "
                    + $"but this version supports levels {FeatureLevels.First} to {FeatureLevels.Known}");
            }

            requests = message.RequestsRemembered;
            logTime = message.LogTimeMs;
        }

        remembered = RememberedRequests.Load(requests, snapshot);
        hashes = StateHashes.Load(snapshot);
    }

    /// <summary>The state after the newest applied entry. Null until the cluster is initialized. Any thread may read
    /// it.</summary>
    public MetaState? State => state;

    public LogTime LogTime => new(Volatile.Read(ref logTime));

    public StateCheckpoint Checkpoint() => hashes.Checkpoint(store.Applied.Index);

    public RunningRecount BeginRecount() => hashes.BeginRunningRecount();

    public ImmutableArray<ApplyResult> Apply(Entry entry)
    {
        var at = store.Applied.Index;
        if (entry.Index <= at)
        {
            return [];
        }

        Invariant.Holds(entry.Index == at.Next(), "entries are applied without a gap");
        var batch = new StoreBatch(entry.Position) { EntryBytes = entry.Payload.Length };
        StoredMembership.Record(entry, batch);
        var (next, results) = entry.Kind == EntryKind.Normal ? ApplyCommands(entry, batch) : (state, []);
        using (var before = store.Snapshot())
        {
            hashes.Fold(batch, before);
        }

        store.Write(batch);
        state = next;
        return results;
    }

    private (MetaState? Next, ImmutableArray<ApplyResult> Results) ApplyCommands(Entry entry, StoreBatch batch)
    {
        var content = EntryBatchCodec.Decode(entry.Payload);
        Volatile.Write(ref logTime, LogTime.Max(LogTime, content.LogTime).UnixMilliseconds);
        var next = state;
        var results = new ApplyResult[content.Commands.Count];
        for (var i = 0; i < results.Length; i++)
        {
            (next, var reply) = ApplyOne(next, content.Commands[i], content.FeatureLevel, entry.Index, batch);
            results[i] = new ApplyResult(i, reply);
        }

        if (next is not null)
        {
            WriteState(next, batch);
        }

        return (next, ImmutableCollectionsMarshal.AsImmutableArray(results));
    }

    /// <summary>Applies one command. A malformed command is refused, because an exception would stop every replica, and
    /// would do so again at each restart.</summary>
    private (MetaState? Next, MetaReply Reply) ApplyOne(
        MetaState? current, ReadOnlyMemory<byte> bytes, int level, LogIndex index, StoreBatch batch)
    {
        MetaCommand command;
        try
        {
            command = MetaCommandCodec.Decode(bytes);
        }
        catch (CoreFormatException e)
        {
            return (current, new MetaRefused(e.Message));
        }

        // A command above the entry's feature level is refused, as a version that does not know it would refuse it.
        // That keeps all replicas in the same state (see FeatureLevels).
        if (MetaCommandCodec.LevelOf(command) > level && command is not InitializeMeta)
        {
            return (current, new MetaRefused("a meta command of no known kind"));
        }

        if (remembered.TryGet(command.Request, out var before))
        {
            return (current, before!);
        }

        var (next, reply) = MetaRules.Apply(current, command, index);

        // No reply is remembered before a state exists, because the state's row stores the count of replies.
        if (next is not null && !MayBeResubmitted(next, command, reply))
        {
            remembered.Add(command.Request, reply, batch);
        }

        return (next, reply);
    }

    /// <summary>
    /// The node that submits an operation sees only g0's state, not the reply. If a refusal were remembered after its
    /// cause had passed, the node would find no fault and no operation, and could never give its caller an answer.
    /// </summary>
    private static bool MayBeResubmitted(MetaState current, MetaCommand command, MetaReply reply) =>
        command is SubmitOperation && reply is MetaRefused && current.FeatureLevel >= FeatureLevels.Resubmissions;

    private void WriteState(MetaState next, StoreBatch batch)
    {
        var message = MetaStateCodec.Write(next);
        message.LogTimeMs = logTime;
        message.RequestsRemembered = remembered.Count;
        batch.Put(StoreKeys.MetaState, message.ToByteArray());

        var published = state?.Configurations.Length ?? 0;
        for (var i = published; i < next.Configurations.Length; i++)
        {
            var row = MetaStateCodec.WriteConfiguration(next, i).ToByteArray();
            batch.Put(StoreKeys.MetaConfiguration(next.Configurations[i].Number), row);
        }
    }
}

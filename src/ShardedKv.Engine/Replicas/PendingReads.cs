using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Life;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>A replica's reads, of keys and of its state, until <see cref="ReplicaLife"/> has said of each whether it may be served.</summary>
/// <param name="told">Where the reads of the state end, in their order.</param>
internal sealed class PendingReads<TOrigin>(ReplicaLife life, Queue<LifeEffect> told)
{
    // Of a key, or of the state when that is there.
    private readonly Dictionary<ReadTag, (KeyRead<TOrigin> Key, StateRead? State)> pending = [];
    private long tags;

    public int Count => pending.Count;

    /// <returns>Null: the bytes are no read that this version knows.</returns>
    public static KvRequest? Decode(ReadOnlyMemory<byte> request)
    {
        try
        {
            return RequestCodec.Decode(request) is { ReadAt: not null } read ? read : null;
        }
        catch (CoreFormatException)
        {
            return null;
        }
    }

    public void Ask(in KeyRead<TOrigin> read, ReadMode mode, MonotonicTime now) => Ask((read, null), mode, now);

    public void Ask(StateRead read, MonotonicTime now) => Ask((default, read), read.Mode, now);

    /// <param name="lease">As in <see cref="ReadKeys{TOrigin}"/>.</param>
    /// <returns>The reads of keys among them; null: there are none.</returns>
    public ReadKeys<TOrigin>? Confirmed(ImmutableArray<ReadTag> confirmed, Term? lease)
    {
        var keys = new KeyRead<TOrigin>[confirmed.Length];
        var count = 0;
        foreach (var tag in confirmed)
        {
            var (key, state) = Remove(tag);
            if (state is null)
            {
                keys[count++] = key;
            }
            else
            {
                told.Enqueue(new StateConfirmed(state));
            }
        }

        if (count < keys.Length)
        {
            Array.Resize(ref keys, count);
        }

        return count == 0 ? null : new ReadKeys<TOrigin>(ImmutableCollectionsMarshal.AsImmutableArray(keys), lease) { Now = life.LogTime ?? default };
    }

    /// <returns>Whoever has asked for a key.</returns>
    public ImmutableArray<TOrigin> Refused(RefuseReads refused)
    {
        var clients = ImmutableArray.CreateBuilder<TOrigin>(refused.Tags.Length);
        foreach (var tag in refused.Tags)
        {
            var (key, state) = Remove(tag);
            if (state is null)
            {
                clients.Add(key.Origin);
            }
            else
            {
                told.Enqueue(new StateNotConfirmed(state, refused.Kind, refused.LeaderHint));
            }
        }

        return clients.DrainToImmutable();
    }

    private void Ask((KeyRead<TOrigin> Key, StateRead? State) read, ReadMode mode, MonotonicTime now)
    {
        var tag = new ReadTag(++tags);
        pending.Add(tag, read);
        life.Read(tag, mode, now);
    }

    private (KeyRead<TOrigin> Key, StateRead? State) Remove(ReadTag tag)
    {
        Invariant.Holds(pending.Remove(tag, out var read), "a read completes only once");
        return read;
    }
}

using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Replicas;

/// <summary>Remembers a replica's reads, both of keys and of its state, until <see cref="RaftDriver"/> has confirmed
/// or refused them.</summary>
/// <param name="told">The queue that receives the outcomes of state reads, in order.</param>
internal sealed class PendingReads<TOrigin>(RaftDriver driver, Queue<DriverEffect> told)
{
    // Each value is a state read if State is not null, and otherwise a read of keys.
    private readonly Dictionary<ReadTag, (KeyRead<TOrigin> Key, StateRead? State)> pending = [];
    private long tags;

    public int Count => pending.Count;

    /// <returns>Null if the bytes are not a read that this version knows.</returns>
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

    /// <summary>Completes confirmed reads.</summary>
    /// <param name="lease">The term of the lease that confirmed them, or null if they do not rely on a lease.</param>
    /// <returns>The effect that serves the key reads among them, or null if there are none.</returns>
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

        return count == 0
            ? null
            : new ReadKeys<TOrigin>(ImmutableCollectionsMarshal.AsImmutableArray(keys), lease)
            {
                Now = driver.LogTime ?? default
            };
    }

    /// <summary>Completes refused reads.</summary>
    /// <returns>The origins of the key reads among them.</returns>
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
        driver.Read(tag, mode, now);
    }

    private (KeyRead<TOrigin> Key, StateRead? State) Remove(ReadTag tag)
    {
        Invariant.Holds(pending.Remove(tag, out var read), "a read completes only once");
        return read;
    }
}

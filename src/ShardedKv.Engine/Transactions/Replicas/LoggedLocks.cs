using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Follows the prepares and resolves that a leader submits, to foresee which keys are locked at the end of its
/// log. A request can then wait for exactly as long as it must, instead of being refused and sent again.</summary>
/// <remarks>This is only a forecast, because a step can be refused when it is applied. So it only ever delays a
/// request, and forgets each lock after a short time. The shards' own locks keep transactions correct.</remarks>
internal sealed class LoggedLocks<TOrigin>
    where TOrigin : notnull
{
    /// <summary>Further locks are not followed.</summary>
    private const int KeysMax = 16_384;

    private readonly Dictionary<Key, Part> _byKey = [];

    /// <summary>Each part is here under the sender of its latest step.</summary>
    private readonly Dictionary<TOrigin, Part> _byOrigin = [];

    private readonly Queue<Part> _byAge = [];
    private readonly Queue<(LogIndex Entry, Part Part)> _applying = [];

    public bool IsEmpty => _byKey.Count == 0;

    /// <returns>The part that has locked the key, until its resolve is applied. Null if there is none.</returns>
    public Part? HolderOf(Key key) => _byKey.GetValueOrDefault(key);

    public IEnumerable<Part> HoldersOf(Func<Key, bool> keys) =>
        _byKey.Where(locked => keys(locked.Key)).Select(locked => locked.Value);

    /// <summary>Whether a write that is submitted now would find one of its keys locked by another attempt.</summary>
    public bool Block(Key[] keys, Guid? attempt)
    {
        foreach (var key in keys)
        {
            if (HolderOf(key) is { IsResolved: false } holder && holder.Attempt != attempt)
            {
                return true;
            }
        }

        return false;
    }

    public void Prepared(TOrigin origin, Guid attempt, Key[] keys, MonotonicTime now)
    {
        if (_byKey.Count + keys.Length <= KeysMax && !Block(keys, attempt: null))
        {
            var part = _byOrigin[origin] = new Part(attempt, keys, now) { Origin = origin };
            _byAge.Enqueue(part);
            foreach (var key in keys)
            {
                _byKey[key] = part;
            }
        }
    }

    public void Resolved(TOrigin origin, Key key)
    {
        if (HolderOf(key) is { IsResolved: false } part)
        {
            _byOrigin.Remove(part.Origin);
            (part.Origin, part.IsResolved, _byOrigin[origin]) = (origin, true, part);
        }
    }

    /// <summary>Call when a step has been applied, and has found a key locked.</summary>
    public void Refused(TOrigin origin)
    {
        if (_byOrigin.TryGetValue(origin, out var part))
        {
            End(part);
        }
    }

    /// <inheritdoc cref="LockWaiters{TOrigin}.Committed"/>
    public void Committed(ImmutableArray<TOrigin?> origins, LogIndex index)
    {
        foreach (var origin in _byOrigin.Count > 0 ? origins : [])
        {
            if (origin is not null && _byOrigin.GetValueOrDefault(origin) is { IsResolved: true } part)
            {
                _applying.Enqueue((index, part));
            }
        }
    }

    public void Applied(LogIndex index)
    {
        while (_applying.TryPeek(out var next) && next.Entry <= index)
        {
            End(_applying.Dequeue().Part);
        }
    }

    /// <summary>Forgets the locks that were taken this long ago.</summary>
    public void Forget(TimeSpan age, MonotonicTime now)
    {
        while (_byAge.TryPeek(out var part)
            && (part.IsOver || now.Milliseconds - part.At.Milliseconds >= age.TotalMilliseconds))
        {
            End(_byAge.Dequeue());
        }
    }

    private void End(Part part)
    {
        if (part.IsOver)
        {
            return;
        }

        part.IsOver = true;
        _byOrigin.Remove(part.Origin);
        foreach (var key in part.Keys)
        {
            if (HolderOf(key) == part)
            {
                _byKey.Remove(key);
            }
        }
    }

    /// <summary>The locks of one prepare.</summary>
    internal sealed class Part(Guid attempt, Key[] keys, MonotonicTime at)
    {
        public Guid Attempt => attempt;

        public Key[] Keys => keys;

        public MonotonicTime At => at;

        public required TOrigin Origin { get; set; }

        /// <summary>Whether its resolve has been submitted, so that writes can follow it.</summary>
        public bool IsResolved { get; set; }

        /// <summary>Whether reads need no longer wait for it.</summary>
        public bool IsOver { get; set; }
    }
}

using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv;

// What a transaction has when a projection's handler runs in it.
public sealed partial class KvTransaction
{
    private static readonly AsyncLocal<KvTransaction?> OfHandler = new();

    /// <summary>Keys that count as absent without having been read.</summary>
    private List<Key>? _guessed;

    private long _writtenBytes;

    /// <summary>The bytes of the values that it has read, or has kept from lookups.</summary>
    private long _readBytes;

    /// <summary>The transaction of the projection's handler that is running, if any. Typed reads see its
    /// writes even if they are given the store, or their results would depend on where a batch of events
    /// ends.</summary>
    internal static KvTransaction? Ambient
    {
        get => OfHandler.Value is { _hasEnded: false } open ? open : null;
        set => OfHandler.Value = value;
    }

    /// <summary>The event that a projection's handler is working on; null in any other transaction.</summary>
    internal HandledEvent? Event
    {
        get;
        set
        {
            // Otherwise it would depend on the batch whether a put replaces or updates.
            lock (_lock)
            {
                (field, _readAs) = (value, null);
            }
        }
    }

    /// <summary>Null unless the handler works on the new model of a rebuild.</summary>
    internal HiddenModel? Hidden { get; set; }

    /// <summary>Takes the place of a transaction's limits. The owner must then call <see cref="TakeWrites"/>, and
    /// see to it that nobody changes what was read. Null for an ordinary transaction.</summary>
    internal (int Keys, long Bytes)? LargeLimits { get; set; }

    /// <summary>Further comparisons of the commit, about keys that the owner knows without reading them.</summary>
    internal Compare[] Assumed { get; set; } = [];

    /// <summary>Whether puts and reminders may <see cref="GuessAbsent"/>. The commit checks that, and
    /// <see cref="CheckGuessesAsync"/> does so sooner.</summary>
    internal bool MayGuess { get; set; }

    /// <summary>The share of a transaction's limits that it has used.</summary>
    internal double Fullness => Math.Max(
        (double)(_read.Count + _written.Count) / Transaction.OperationsMax,
        (double)_writtenBytes / Transaction.BytesMax);

    /// <summary>Saves the wait for a read, so that all such keys of a batch can be read with one request.</summary>
    internal void GuessAbsent(Key key)
    {
        lock (_lock)
        {
            if (MayGuess && !_written.ContainsKey(key) && !_ahead.ContainsKey(key) && !HasFound(key)
                && _read.TryAdd(key, null))
            {
                (_guessed ??= []).Add(key);
            }
        }
    }

    /// <returns>False if a guess was wrong. The transaction is then empty, and the callback has to run again. It finds
    /// the keys that it has used in memory.</returns>
    internal async Task<bool> CheckGuessesAsync()
    {
        var guessed = _guessed ?? [];
        (_guessed, MayGuess) = (null, false);
        await ReadAheadAsync(guessed).ConfigureAwait(false);
        lock (_lock)
        {
            if (guessed.TrueForAll(key => _ahead.TryGetValue(key, out var found) && found is null))
            {
                return true;
            }

            guessed.ForEach(key => _read.Remove(key));
            foreach (var (key, found) in _read)
            {
                _ahead[key] = found;
            }

            TakeWrites(_ => true);
            return false;
        }
    }

    /// <summary>Keeps a value that a lookup or a listing has returned, so that a change of it needs no read.</summary>
    internal void NoteFound(Key key, Found found)
    {
        lock (_lock)
        {
            if (Event is not null && found.Revision != default
                && _ahead.Count < (LargeLimits?.Keys ?? Transaction.OperationsMax)
                && _readBytes + found.Value.Length < (LargeLimits?.Bytes / 4 ?? Transaction.BytesMax)
                && _ahead.TryAdd(key, found))
            {
                (_readBytes, _isAheadMixed) = (_readBytes + found.Value.Length, true);
            }
        }
    }

    /// <param name="found">Null if the key is deleted.</param>
    internal bool TryGetWritten(Key key, out Found? found)
    {
        lock (_lock)
        {
            var isWritten = _written.TryGetValue(key, out var write);
            found = write.Request is Put put ? new(put.Value, default) { ExpiresIn = put.ExpiresAfter } : null;
            return isWritten;
        }
    }

    /// <summary>Its writes so far, in the order of their keys.</summary>
    internal List<KvWrite> Writes()
    {
        lock (_lock)
        {
            return [.. _written.Values.Select(write => write.Request)];
        }
    }

    /// <summary>Takes some keys out of the transaction, together with all of its lookups. The commit neither compares
    /// nor writes them.</summary>
    /// <returns>The writes of those keys.</returns>
    internal List<KvWrite> TakeWrites(Func<Key, bool> isTaken)
    {
        lock (_lock)
        {
            var taken = Writes().FindAll(write => isTaken(write.Key));
            taken.ForEach(write => _written.Remove(write.Key));
            _read.Keys.Where(isTaken).ToList().ForEach(key => _read.Remove(key));
            _writtenBytes = _written.Sum(write => BytesOf(write.Key, write.Value.Value));
            (_ranges, _found, _readAs) = (null, null, null);
            return taken;
        }
    }

    private static long BytesOf(Key key, ReadOnlyMemory<byte>? value) => key.Span.Length + (value?.Length ?? 0);

    /// <returns>Null while the transaction is within its limits.</returns>
    private string? Excess() => LargeLimits is not var (keys, bytes)
        ? _read.Count + _written.Count > Transaction.OperationsMax
            ? $"it reads and writes more than {Transaction.OperationsMax} keys"
            : null
        : _read.Count + _written.Count > keys || _readBytes + _writtenBytes > bytes
            ? $"one event can read and write {keys} keys with {bytes >> 20} MiB, and this one needs more"
            : null;
}

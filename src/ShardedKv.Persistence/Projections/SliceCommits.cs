using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>Commits what a slice's handler writes, together with the slice's offset.</summary>
internal sealed class SliceCommits(HeldSlice slice)
{
    private readonly KvStore _store = slice.Projection.Serializer is { } serializer
        ? slice.Rows.Store.Store.WithSerializer(serializer)
        : KvStore.Of(slice.Rows.Store.Store);

    private readonly ProjectionKeys _keys = slice.Rows.Keys;
    private readonly LargeEvents _large = new(slice);
    private Key[] _lastRead = [];

    /// <summary>The keys that both of the last two batches have read. The next one gets them with one request, instead
    /// of waiting for one after the other.</summary>
    private ImmutableArray<Key> _usualKeys = [];

    /// <summary>The slice's row as the last batch has written it. The next batch's first attempt assumes that no
    /// other member has interfered since, and leaves the check to its commit. It is null after a failure.</summary>
    private byte[]? _written;

    /// <summary>Whether the last batch has only added values, so that the commit can check the guesses too.</summary>
    private bool _hasGuessedRight;

    private bool _hasLevel;

    /// <summary>The offset that is stored.</summary>
    public required long Offset { get; set; }

    /// <summary>How full a transaction may get. While a rebuild is copied, each write is made twice, and the second one
    /// may have to read.</summary>
    public double FullnessMax => slice.Stored.Row.IsCopying ? 0.3 : 0.98;

    /// <summary>Whether an event may be too large for one transaction. Its steps could overwrite what others have
    /// written meanwhile, so its keys have to be the projection's own.</summary>
    public bool TakesLargeEvents => _hasLevel && slice.Projection.ReadModelPrefix is not null;

    /// <param name="body">Runs the handler, and returns the offset that it has reached.</param>
    public async Task CommitAsync(Func<KvTransaction, Task<long>> body)
    {
        _hasLevel = _hasLevel || await slice.Rows.HasLevelAsync().ConfigureAwait(false);
        while (!await TryCommitAsync(body, gate: null).ConfigureAwait(false))
        {
            await _large.SettleAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Commits one event that does not fit into a transaction. Its writes are then a plan, which the next call
    /// of <see cref="LargeEvents.SettleAsync"/> applies.</summary>
    /// <inheritdoc cref="CommitAsync" path="/param"/>
    public Task CommitLargeAsync(EventName large, Func<KvTransaction, Task<long>> body) =>
        _large.RunAsync(large, gate => TryCommitAsync(body, gate));

    /// <param name="gate">The one that this slice has closed for a large event; null for other batches.</param>
    /// <returns>False if another slice has closed the gate.</returns>
    private async Task<bool> TryCommitAsync(Func<KvTransaction, Task<long>> body, GateRow? gate)
    {
        var (attempts, last, written) = (0, gate is null ? _written : null, (byte[]?)null);
        _written = null;
        var reached = await _store.TransactAsync(AttemptAsync, slice.Stop).ConfigureAwait(false);
        (Offset, _written) = (reached ?? Offset, reached is not null && gate is null ? written : null);
        return reached is not null;

        async Task<long?> AttemptAsync(KvTransaction transaction)
        {
            var assumes = ++attempts == 1 && last is not null;
            var isFirst = attempts <= (last is null ? 1 : 2);
            transaction.Assumed = !assumes ? [] :
            [
                slice.Rows.Unchanged(slice.Stored),
                new(_keys.Slice(slice.Number), new IfValue(last)),
                StoreCalls.Unchanged(_keys.Gate, null),
            ];

            // After a conflict the keys are read singly, because only such reads take turns with other writers.
            await transaction.ReadAheadAsync(attempts == 1 && gate is null ? _usualKeys : []).ConfigureAwait(false);
            (transaction.Hidden, transaction.MayGuess) = (slice.Hidden, isFirst);
            transaction.LargeLimits = gate is null ? null : LargeEvents.Limits;
            long offset;
            try
            {
                for (var runs = 1; ; runs++)
                {
                    if (!assumes && !await MayWriteAsync(transaction, gate).ConfigureAwait(false))
                    {
                        return null;
                    }

                    offset = await body(transaction).ConfigureAwait(false);
                    if ((assumes && _hasGuessedRight) || await transaction.CheckGuessesAsync().ConfigureAwait(false))
                    {
                        _hasGuessedRight = runs == 1 && isFirst;
                        break;
                    }
                }

                CheckPrefix(transaction);
            }
            catch (Exception) when (gate is not null)
            {
                // Otherwise the end of the attempt would read all of its keys again.
                transaction.TakeWrites(_ => true);
                throw;
            }

            await (gate is not null ? _large.PlanAsync(transaction, gate) : MirrorAsync(transaction))
                .ConfigureAwait(false);
            written = Finish(transaction, offset, isLarge: gate is not null);
            return offset;
        }
    }

    /// <exception cref="JobTakenOverException">The projection has changed, or another member has gone on.</exception>
    private async Task<bool> MayWriteAsync(KvTransaction transaction, GateRow? own)
    {
        var read = await Task.WhenAll(
            transaction.ReadAsync(_keys.Control),
            transaction.ReadAsync(_keys.Slice(slice.Number)),
            transaction.ReadAsync(_keys.Gate)).ConfigureAwait(false);
        var gate = ProjectionRows.GateIn(read[2]);
        return read[0]?.Revision == slice.Stored.Revision && ProjectionRows.SliceIn(read[1]).Offset == Offset
            && (own is null || own.Equals(gate))
            ? own is not null || gate is null
            : throw new JobTakenOverException();
    }

    /// <summary>While the new model is copied, its writes also go to the one that readers see.</summary>
    private Task MirrorAsync(KvTransaction transaction) => slice.Stored.Row.IsCopying
        ? new DecidedWrites(_store, slice.Hidden, slice.Stop)
            .WriteAsync(transaction, transaction.Writes().Where(write => slice.NameInModel(write.Key) is not null))
        : Task.CompletedTask;

    /// <returns>The slice's new row.</returns>
    private byte[] Finish(KvTransaction transaction, long offset, bool isLarge)
    {
        var row = new SliceRow { Offset = offset, Version = slice.Projection.Version, ReadsKeptEvents = true }
            .ToByteArray();
        transaction.Write(_keys.Slice(slice.Number), row);
        if (_hasLevel && !_keys.IsOfRebuild)
        {
            var signal = new SignalRow { Offset = offset, Definition = slice.Stored.Revision.Value };
            transaction.Write(_keys.Signal(slice.Number), isLarge ? [] : signal.ToByteArray());
        }

        Key[] compared = [.. transaction.Comparisons().Except(transaction.Assumed).Select(one => one.Key)];
        (_usualKeys, _lastRead) = ([.. compared.Intersect(_lastRead)], compared);
        return row;
    }

    private void CheckPrefix(KvTransaction transaction)
    {
        var prefix = slice.Projection.ReadModelPrefix;
        if (prefix is not null && transaction.Writes().Select(write => slice.NameInModel(write.Key))
            .FirstOrDefault(name => name?.StartsWith(prefix, StringComparison.Ordinal) == false) is { } outside)
        {
            throw new InvalidOperationException(
                $"The handler writes '{outside}', which does not begin with the ReadModelPrefix '{prefix}', so a "
                + "rebuild would not replace it.");
        }
    }
}

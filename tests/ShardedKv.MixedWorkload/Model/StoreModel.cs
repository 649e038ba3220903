using System.Globalization;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Model;

/// <summary>
/// The store as its manual describes it: one machine that does one request at a time. It shares no code with the
/// engine. An instance applies one request to a copy of the state.
/// </summary>
/// <remarks>
/// The store is free to choose revisions, so the model takes them from the changes that watches reported. Every change
/// that the model makes must be the key's next reported one.
/// </remarks>
/// <param name="sent">When the request was sent; a time to live cannot start earlier.</param>
internal sealed class StoreModel(WorkloadOptions options, ChangeLog log, KeyState[] before, TimeSpan sent)
{
    /// <summary>Stands for the revision of a change that no watch reported.</summary>
    private const long Unreported = -1;

    private readonly KeyState[] _before = before;
    private KeyState[] _state = before;

    /// <summary>The state after the request: the very same array if nothing has changed.</summary>
    public KeyState[] State => _state;

    public bool HasWritten { get; private set; }

    /// <summary>False: the request makes a change that is not the next one that watches reported.</summary>
    public bool AgreesWithWatches { get; private set; } = true;

    /// <summary>The key's time is up and it vanishes. This happens between requests, never during one.</summary>
    /// <returns>Null: it cannot expire by then, or watches did not report that it did.</returns>
    public static KeyState[]? Expire(ChangeLog log, KeyState[] before, int place, TimeSpan by)
    {
        var key = before[place];
        if (!(key.ExpiresFrom <= by) || log.Find(place, key.Changes) is not { Kind: ChangeKind.Expired })
        {
            return null;
        }

        KeyState[] after = [.. before];
        after[place] = new KeyState(null, 0, key.Changes + 1, null, key.Fence);
        return after;
    }

    /// <param name="told">The store's reply, if known. It picks among replies that the manual allows equally.</param>
    /// <returns>The reply that the manual demands.</returns>
    public KvReply Apply(KvRequest request, KvReply? told) => request switch
    {
        Batch batch when batch.Operations.DistinctBy(part => options.ShardOf(part.Key)).Count() > 1 =>
            Refusal(RejectReason.SeveralShards),
        { Holding: { } token } when !PassesFence(request, token.Number) => Refusal(RejectReason.LockLost),
        Batch batch => new BatchDone([.. batch.Operations.Select(Operate)]),
        GetMany many => new ManyAnswered([.. many.Keys.Select(key => Operate(new Get(key)))]),
        Transaction transaction => Transact(transaction, (told as TransactionRefused)?.Key),
        _ => Operate(request),
    };

    private static Rejected Refusal(RejectReason reason) => new(reason, "");

    private static bool Holds(Condition condition, KeyState key) => condition switch
    {
        IfAbsent => key.Value is null,
        IfPresent => key.Value is not null,
        IfRevision expected => key.Value is not null && key.Revision == expected.Revision.Value,
        IfValue expected => key.Value == Values.Text(expected.Value),
        _ => throw new ArgumentException($"The model does not know {condition}.", nameof(condition)),
    };

    private static ConditionFailed Failed(KeyState key) =>
        new(key.Value is null ? null : new PresentValue(new Revision(key.Revision), Values.Bytes(key.Value)));

    /// <summary>FNV-1a with 32 bits, in decimal digits.</summary>
    private static string Hash(string text) =>
        text.Aggregate(2166136261U, (hash, next) => (hash ^ next) * 16777619U).ToString(CultureInfo.InvariantCulture);

    private KvReply Operate(KvRequest operation)
    {
        var place = log.PlaceOf(operation.Key);
        var key = _state[place];
        return operation switch
        {
            Get or Delete or CompareAndDelete or GetAndDelete or Core.Requests.Expire when key.Value is null =>
                new NotFound(),
            Get => new Found(Values.Bytes(key.Value!), new Revision(key.Revision)),
            CompareAndSet set when !Holds(set.Condition, key) => Failed(key),
            CompareAndDelete delete when !Holds(delete.Condition, key) => Failed(key),
            Append or PutHash or GetAndDelete when Values.IsLarge(key.Value) => Refusal(RejectReason.IsObject),
            Put put => new Done(Write(place, Values.Text(put.Value), ExpiryOf(put.ExpiresAfter))),
            CompareAndSet set => new Done(Write(place, Values.Text(set.Value), ExpiryOf(set.ExpiresAfter))),
            Overwrite write => new Done(Write(place, Values.Text(write.Value), key.ExpiresFrom)),
            Delete or CompareAndDelete => new Done(Write(place, null, null)),
            GetAndDelete => new Replaced(Write(place, null, null), Values.Bytes(key.Value!)),
            Expire expire => new Done(Write(place, key.Value, ExpiryOf(expire.After))),
            Append append => new Done(Write(place, key.Value + Values.Text(append.Value), key.ExpiresFrom)),
            PutHash hash => new Replaced(
                Write(place, Hash(key.Value + Values.Text(hash.Value)), key.ExpiresFrom),
                    Values.Bytes(key.Value ?? "")),
            Increment increment => Add(place, increment.By),
            _ => throw new ArgumentException($"The model does not know {operation}.", nameof(operation)),
        };
    }

    private KvReply Add(int place, long by)
    {
        var key = _state[place];
        var text = key.Value ?? "0";
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
        {
            return Refusal(RejectReason.NotANumber);
        }

        var sum = (Int128)number + by;
        return sum < long.MinValue || sum > long.MaxValue
            ? Refusal(RejectReason.NumberRange)
            : new Counted(Write(place, sum.ToString(CultureInfo.InvariantCulture), key.ExpiresFrom), (long)sum);
    }

    /// <param name="blamed">If operations on several keys are refused, the store may name any of those keys.</param>
    private KvReply Transact(Transaction transaction, Key? blamed)
    {
        var conflict = transaction.If
            .Where(compare => !Holds(compare.Condition, _state[log.PlaceOf(compare.Key)]))
            .Select(compare => (Key?)compare.Key)
            .FirstOrDefault();
        var operations = conflict is null ? transaction.Then : transaction.Else;
        KvReply[] replies = [.. operations.Select(Operate)];
        var refusals = operations.Zip(replies)
            .Where(pair => pair.Second is Rejected)
            .Select(pair => new TransactionRefused(pair.First.Key, (Rejected)pair.Second))
            .ToList();
        if (refusals.Count == 0)
        {
            return new TransactionDone(conflict, [.. replies]);
        }

        (_state, HasWritten, AgreesWithWatches) = (_before, false, true);
        return refusals.Find(refusal => refusal.Key == blamed) ?? refusals[0];
    }

    /// <summary>
    /// Once a holder has read or written a key, earlier holders cannot. The store promises this for the key's whole
    /// shard, which <see cref="Judging.LockRules"/> checks for requests that do not overlap.
    /// </summary>
    private bool PassesFence(KvRequest request, long token)
    {
        int[] places = [.. Outcomes.Operations(request).Select(operation => log.PlaceOf(operation.Key))];
        if (places.Any(place => _state[place].Fence > token))
        {
            return false;
        }

        foreach (var place in places.Where(place => _state[place].Fence < token))
        {
            Set(place, _state[place] with { Fence = token });
        }

        return true;
    }

    private TimeSpan? ExpiryOf(TimeSpan? timeToLive) => timeToLive is { } span ? options.EarliestEnd(sent, span) : null;

    private Revision Write(int place, string? value, TimeSpan? expiresFrom)
    {
        var key = _state[place];
        var reported = log.Find(place, key.Changes);
        var agrees = reported?.Kind == (value is null ? ChangeKind.Deleted : ChangeKind.Put) && reported.Value == value;
        var revision = agrees ? reported!.Revision : Unreported;
        AgreesWithWatches &= agrees;
        HasWritten = true;
        Set(place, new KeyState(value, revision, key.Changes + 1, expiresFrom, key.Fence));
        return new Revision(revision);
    }

    private void Set(int place, KeyState key)
    {
        _state = ReferenceEquals(_state, _before) ? [.. _before] : _state;
        _state[place] = key;
    }
}

using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Core.Routing;

/// <summary>Takes a transaction through its shards: each but the last one prepares, the last one decides, the others do as it was decided (Groups.TransactionWrites).</summary>
/// <remarks>Once a shard has given it up, that is noted where it is decided, and it begins anew under the next id, which follows from the first: sent again, it comes to the same one.</remarks>
/// <param name="id">Of no other transaction.</param>
internal sealed class TransactionGathering(Transaction transaction, Guid id) : Gathering
{
    private readonly List<Part> parts = [];
    private int prepared;
    private int missing;
    private Decision decided;
    private SessionToken seen = SessionToken.Empty;
    private KvReply? answer;

    private enum Phase
    {
        Prepares,
        Decides,
        Resolves,

        /// <summary>Unlocks what was prepared, to begin anew.</summary>
        GivesUp,
    }

    private Phase phase;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    /// <summary>It was done and all shards have answered, but one had finished its part without telling what it found.</summary>
    public bool HasLostReplies => missing == 0 && parts.Exists(part => part.IsLost);

    private Part Decider => parts[^1];

    private Key? Conflict => transaction.If.Select(compare => (Key?)compare.Key).FirstOrDefault(key => parts.Exists(part => part.Result?.Conflict == key));

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        var byShard = new SortedDictionary<ShardId, Part>();
        Add(transaction.If.Select(compare => compare.Key), (part, place) => part.If.Add(place));
        Add(transaction.Then.Select(operation => operation.Key), (part, place) => part.Then.Add(place));
        Add(transaction.Else.Select(operation => operation.Key), (part, place) => part.Else.Add(place));
        parts.AddRange(byShard.Values);
        return [Next()];

        void Add(IEnumerable<Key> keys, Action<Part, int> add)
        {
            foreach (var (place, key) in keys.Index())
            {
                var shard = configuration.Find(RoutingKey.Of(key.Span, hashing))!.Shard;
                if (!byShard.TryGetValue(shard, out var part))
                {
                    byShard.Add(shard, part = new Part(key));
                }

                add(part, place);
            }
        }
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        seen = seen.With(reply.Mark);
        if (reply is not StepDone done)
        {
            Fail(reply);
            return null;
        }

        var result = StepResult.Of(done);
        switch (phase)
        {
            case Phase.Prepares:
                parts[prepared++].Result = result;
                return Next();
            case Phase.Decides:
                Decider.Result = result;
                Decided(result.Decision);
                return null;
            case Phase.GivesUp:
                return --missing == 0 ? Again() : null;
            default:
                parts[part].Result = result with { Conflict = parts[part].Result!.Conflict };
                parts[part].IsLost = result.Decision == Decision.None;
                parts[part].IsResolved = true;
                if (--missing == 0)
                {
                    Finish();
                }

                return null;
        }
    }

    private TransactionStep Next()
    {
        var part = parts[prepared];
        if (prepared < parts.Count - 1)
        {
            return StepOf(part, StepKind.Prepare) with { Keys = [Decider.Key] };
        }

        phase = Phase.Decides;
        return StepOf(part, StepKind.Commit) with
        {
            Keys = [.. parts.Take(prepared).Select(other => other.Key)],
            Decision = Conflict is null ? Decision.Then : Decision.Else,
            ThenIsRefused = parts.Exists(other => other.Result?.ThenRefused is not null),
            ElseIsRefused = parts.Exists(other => other.Result?.ElseRefused is not null),
        };
    }

    private void Decided(Decision decision)
    {
        decided = decision;
        if (decision == Decision.Abort)
        {
            var refused = parts.Select(part => Conflict is null ? part.Result!.ThenRefused : part.Result!.ElseRefused).FirstOrDefault(refused => refused is not null);
            if (refused is var (key, why))
            {
                answer = new TransactionRefused(key, (Rejected)why.ToReply());
                Release();
                return;
            }

            phase = Phase.GivesUp;
            missing = prepared;
            for (var part = 0; part < prepared; part++)
            {
                Asks.Enqueue((part, Unnamed(Resolve(parts[part], decision))));
            }

            return;
        }

        if (prepared == 0)
        {
            Finish();
            return;
        }

        phase = Phase.Resolves;
        missing = prepared;
        for (var part = 0; part < prepared; part++)
        {
            Asks.Enqueue((part, Resolve(parts[part], decision)));
        }
    }

    private TransactionStep Again()
    {
        (id, prepared, phase) = (SessionStamp.StepId(id, 0).Value, 0, Phase.Prepares);
        parts.ForEach(part => part.Result = null);
        return Next();
    }

    private void Finish()
    {
        if (prepared > 0)
        {
            Leave(Unnamed(Step(Decider.Key, StepKind.Confirm)) with { Keys = [.. parts.Take(prepared).Select(part => part.Key)] });
        }

        if (HasLostReplies)
        {
            answer = new OutcomeUnknown("the transaction was done, so slowly that a shard finished it by itself; what its operations found is not known here");
            return;
        }

        var replies = new KvReply[decided == Decision.Then ? transaction.Then.Length : transaction.Else.Length];
        foreach (var part in parts)
        {
            foreach (var (place, stored) in (decided == Decision.Then ? part.Then : part.Else).Zip(part.Result!.Replies))
            {
                replies[place] = stored.ToReply();
            }
        }

        answer = new TransactionDone(Conflict, [.. replies]) { Seen = seen };
    }

    /// <summary>A shard did not answer in time. Before the decision was asked for, nothing is done and nothing will be.</summary>
    private void Fail(KvReply reply)
    {
        answer ??= phase switch
        {
            Phase.Prepares => reply is OutcomeUnknown ? new Unavailable("a shard did not answer in time; nothing was done") : reply,
            Phase.Decides => reply,
            Phase.GivesUp => new Unavailable("the transaction took so long that a shard has given it up; nothing was done"),
            _ => new OutcomeUnknown("the transaction was done, and a shard did not say in time what its operations found"),
        };
        if (phase == Phase.Prepares && transaction.Id is null)
        {
            Release();
        }
        else if (phase is Phase.Prepares or Phase.Decides)
        {
            // Even if nothing was done so far: a copy of the question may be under way. And whoever sends the transaction again is told by each shard that it is prepared, as before: where it
            // is decided, it has to be known that it is not.
            Leave(parts.Take(prepared).Select(part => new UnfinishedTransaction(part.Key, id, Decider.Key, Resolve(part, Decision.Abort).Keys)));
        }
        else if (phase == Phase.Resolves)
        {
            // Their keys would stay locked until the shards look after them by themselves.
            Leave(parts.Take(prepared).Where(part => !part.IsResolved).Select(part => Resolve(part, decided)));
        }
    }

    private void Release() => Leave(parts.Take(prepared).Select(part => Unnamed(Resolve(part, Decision.Abort))));

    private TransactionStep Resolve(Part part, Decision decision) => Step(part.Key, StepKind.Resolve) with { Decision = decision, Keys = [.. StepOf(part, StepKind.Prepare).PartKeys] };

    private TransactionStep StepOf(Part part, StepKind kind) => Step(part.Key, kind) with
    {
        Holding = transaction.Holding,
        If = [.. part.If.Select(place => transaction.If[place])],
        Then = [.. part.Then.Select(place => transaction.Then[place])],
        Else = [.. part.Else.Select(place => transaction.Else[place])],
    };

    /// <summary>Under an id that follows from the transaction's, if it has one: asked for again, each step is answered as before.</summary>
    private TransactionStep Step(Key key, StepKind kind) =>
        new(key, kind, id) { Id = transaction.Id is null ? null : SessionStamp.StepId(id, (int)kind), Number = transaction.Number };

    /// <summary>Nobody waits for its answer, and done again it changes nothing. Under the client's number it would be refused once the client has the transaction's.</summary>
    private static TransactionStep Unnamed(TransactionStep step) => step with { Id = null, Number = null };

    /// <summary>What concerns one shard.</summary>
    private sealed class Part(Key key)
    {
        /// <summary>One of the shard's, by which it is found.</summary>
        public Key Key => key;

        /// <summary>Places in the transaction's list.</summary>
        public List<int> If { get; } = [];

        /// <summary>As <see cref="If"/>.</summary>
        public List<int> Then { get; } = [];

        /// <summary>As <see cref="If"/>.</summary>
        public List<int> Else { get; } = [];

        public StepResult? Result { get; set; }

        public bool IsResolved { get; set; }

        /// <summary>Somebody else has finished it.</summary>
        public bool IsLost { get; set; }
    }
}

using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Sessions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>The comparisons and operations of a transaction that concern one shard.</summary>
internal sealed class TransactionPart(Transaction transaction, Key key)
{
    // These are indexes into the transaction's If, Then and Else lists.
    private readonly List<int> compares = [];
    private readonly List<int> then = [];
    private readonly List<int> otherwise = [];

    /// <summary>The part's first key, by which its steps are routed.</summary>
    public Key Key => key;

    /// <summary>The group that had the shard when the transaction began.</summary>
    public GroupId Group { get; private init; }

    /// <summary>All keys that the part compares, reads or writes.</summary>
    public ImmutableArray<Key> Keys => [.. Step(StepKind.Prepare, default).PartKeys];

    /// <summary>The shard's reply to the latest step, or null before the first reply.</summary>
    public StepResult? Result { get; set; }

    public bool IsResolved { get; set; }

    /// <summary>Whether the shard has recorded the decision, which it keeps until it is told that all other parts are
    /// resolved.</summary>
    public bool HasDecided { get; private set; }

    /// <summary>Whether another node has resolved the part, and the shard has not kept the results.</summary>
    public bool HasLostResults => IsResolved && !Result!.IsCommit;

    /// <returns>One part for each shard that the transaction involves, in shard order.</returns>
    public static IEnumerable<TransactionPart> Split(
        Transaction transaction, Configuration configuration, KeyHashing hashing)
    {
        var byShard = new SortedDictionary<ShardId, TransactionPart>();
        Add(transaction.If.Select(compare => compare.Key), part => part.compares);
        Add(transaction.Then.Select(operation => operation.Key), part => part.then);
        Add(transaction.Else.Select(operation => operation.Key), part => part.otherwise);
        return byShard.Values;

        void Add(IEnumerable<Key> keys, Func<TransactionPart, List<int>> places)
        {
            foreach (var (place, key) in keys.Index())
            {
                var assignment = configuration.Find(RoutingKey.Of(key.Span, hashing))!;
                if (!byShard.TryGetValue(assignment.Shard, out var part))
                {
                    byShard.Add(assignment.Shard, part = new(transaction, key) { Group = assignment.Group });
                }

                places(part).Add(place);
            }
        }
    }

    /// <summary>Records that the shard has committed the transaction and has applied this part.</summary>
    public void Decided(StepResult result) => (Result, IsResolved, HasDecided) = (result, true, true);

    /// <summary>Returns the indexes of the part's operations in one branch of the transaction.</summary>
    public IReadOnlyList<int> IndexesIn(Decision branch) => branch == Decision.Then ? then : otherwise;

    /// <summary>Decodes the shard's reply, and converts the index of its failed comparison to an index in the whole
    /// transaction.</summary>
    public StepResult Read(StepDone answer) => Read(StepResult.Of(answer));

    /// <inheritdoc cref="Read(StepDone)"/>
    public StepResult Read(StepResult result) =>
        result.ConflictIndex is { } place ? result with { ConflictIndex = compares[place] } : result;

    /// <summary>The step that applies or drops the prepared part.</summary>
    public TransactionStep Resolve(Decision decision, Guid attempt) =>
        new(key, StepKind.Resolve, attempt) { Decision = decision, Keys = Keys };

    /// <summary>Gives the step an id if the transaction has one, so that the shard keeps its answer for a retry.
    /// </summary>
    /// <param name="id">The step's id is derived from it.</param>
    public static TransactionStep WithStepId(TransactionStep step, Guid id, Transaction transaction) =>
        transaction.Id is null
            ? step
            : step with { Id = SessionStamp.StepId(id, (int)step.Kind), Number = transaction.Number };

    /// <summary>A step that carries the whole part.</summary>
    public TransactionStep Step(StepKind kind, Guid attempt) => new(key, kind, attempt)
    {
        Holding = transaction.Holding,
        If = [.. compares.Select(place => transaction.If[place])],
        Then = [.. then.Select(place => transaction.Then[place])],
        Else = [.. otherwise.Select(place => transaction.Else[place])],
    };
}

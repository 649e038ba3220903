using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Transactions;

/// <summary>A decoded <see cref="TransactionStep"/> whose keys and values are slices of its bytes. Replicas apply this
/// view.</summary>
internal sealed class StepView
{
    public StepKind Kind { get; set; }

    public Guid Transaction { get; set; }

    /// <summary>The comparisons, each encoded as a <see cref="CompareAndDelete"/>.</summary>
    public required List<RequestView> If { get; init; }

    public required List<RequestView> Then { get; init; }

    public required List<RequestView> Else { get; init; }

    /// <summary>See <see cref="TransactionStep.Keys"/>.</summary>
    public List<ReadOnlyMemory<byte>> Keys { get; } = [];

    /// <summary>See <see cref="TransactionStep.Joined"/>. The other members of this view do not include them.</summary>
    public IReadOnlyList<StepView> Joined { get; set; } = [];

    /// <summary>See <see cref="TransactionStep.GivesUp"/>.</summary>
    public bool GivesUp { get; set; }

    public Decision Decision { get; set; }

    public bool ThenIsRefused { get; set; }

    public bool ElseIsRefused { get; set; }

    /// <summary>See <see cref="TransactionStep.IsAttempt"/>.</summary>
    public bool IsAttempt { get; set; }

    /// <summary>See <see cref="TransactionStep.IsParallel"/>.</summary>
    public bool IsParallel { get; set; }

    /// <summary>See <see cref="TransactionStep.Reserved"/>.</summary>
    public ReservedId? Reserved { get; set; }

    /// <summary>See <see cref="TransactionStep.Found"/>.</summary>
    public ReadOnlyMemory<byte> Found { get; set; }

    /// <summary>The operations of both branches. The result is cached, so read it only when the lists are
    /// complete.</summary>
    public IReadOnlyList<RequestView> Operations => Else.Count == 0 ? Then : field ??= [.. Then, .. Else];

    /// <summary>The keys of the comparisons and then of the operations. The result is cached, so read it only when the
    /// lists are complete.</summary>
    public ReadOnlyMemory<byte>[] PartKeys => field ??= CollectKeys();

    private ReadOnlyMemory<byte>[] CollectKeys()
    {
        var (keys, place) = (new ReadOnlyMemory<byte>[If.Count + Then.Count + Else.Count], 0);
        foreach (var list in (ReadOnlySpan<List<RequestView>>)[If, Then, Else])
        {
            foreach (var request in list)
            {
                keys[place++] = request.Key;
            }
        }

        return keys;
    }
}

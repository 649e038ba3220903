using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>What can stand in a list of operations that are done together.</summary>
internal static class PartRules
{
    /// <param name="whole">What the list belongs to, in a word.</param>
    /// <returns>Null: nothing is wrong with them, as far as it shows by itself.</returns>
    public static Rejected? Refusal(IEnumerable<KvRequest> operations, string whole)
    {
        foreach (var (place, operation) in operations.Index())
        {
            switch (operation)
            {
                case { Holding: not null }:
                    return Malformed($"operation {place + 1} of the {whole} has a lock token of its own; give the token to the {whole}");
                case not { Type.IsOperation: true }:
                    return Malformed($"operation {place + 1} of the {whole} is a {operation?.GetType().Name ?? "null"}; a {whole} takes gets, and writes of one key each");
                case var _ when operation.Key.Memory.IsEmpty:
                    return Malformed($"operation {place + 1} of the {whole} has no key");
                case var _ when operation.Operands.ExpiresAfter is { } after && !ExpiryBounds.Hold(after):
                    return Rejections.Of(RejectReason.ExpiryBounds);
                case KvWrite { Id: not null }:
                    return Malformed($"operation {place + 1} of the {whole} has an id of its own; give the id to the {whole}");
            }
        }

        return null;
    }

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);
}

using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Batches;

/// <summary>Validates the operations inside a batch or a transaction.</summary>
internal static class PartRules
{
    /// <param name="whole">The word for the enclosing request in error messages: "batch" or "transaction".</param>
    /// <returns>The rejection of the first invalid operation, or null if all are valid.</returns>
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
                    return Malformed(
                        $"operation {place + 1} of the {whole} has an id of its own; give the id to the {whole}");
            }
        }

        return null;
    }

    private static Rejected Malformed(string detail) => new(RejectReason.Malformed, detail);
}

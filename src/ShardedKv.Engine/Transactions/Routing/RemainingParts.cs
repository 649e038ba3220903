using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Transactions;

/// <summary>Applies the prepared parts of a committed transaction whose sender has its answer already. If a step fails,
/// the shards finish the transaction by themselves (<see cref="TransactionRecovery"/>).</summary>
/// <remarks>The steps do not wait for a later write to share its log entry, because their keys are still locked.
/// </remarks>
/// <param name="confirmations">They let the deciding shards forget the decision once all parts are applied.</param>
internal sealed class RemainingParts(KvRequest[] resolves, KvRequest[] confirmations) : Coordinator
{
    private int _unanswered = resolves.Length;
    private KvReply? _failure;

    public override bool IsScan => false;

    public override KvReply? Answer => _unanswered > 0 ? null : _failure ?? new StepDone(0, default);

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) => resolves;

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        _failure ??= reply is StepDone ? null : reply;
        if (--_unanswered == 0 && _failure is null)
        {
            QueueCleanUps(confirmations);
        }

        return null;
    }
}

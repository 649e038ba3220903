using ShardedKv.Core.Keys;
using ShardedKv.Linearizability.Checking;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>Checks every reply of a history, from what the clients saw alone.</summary>
public static class Judge
{
    /// <param name="keys">All keys that were used, in ascending order. They were absent at the start.</param>
    /// <param name="history">Its watches must report every change up to the last write that was answered.</param>
    public static Judgement Check(WorkloadOptions options, IReadOnlyList<Key> keys, IReadOnlyList<Exchange> history)
    {
        try
        {
            var log = new ChangeLog(keys, history);
            var plain = new InspectionRules(options, log, history).AsPlainReads();
            var steps = new Steps(options, log, plain);
            var timelines = keys.ToDictionary(key => key, key => new KeyTimeline(options, log, key, steps.Ordered));
            new WatchRules(options, log, timelines).Check(history);
            new LockRules(options, plain, steps.Ordered).Check();
            var (verdict, explanation) = new OrderSearch(options, log, steps.Ordered).Run();
            if (verdict == Verdict.Ok)
            {
                new StaleReadRules(options, timelines).Check(steps.Unordered);
            }

            return new Judgement(verdict, explanation, history);
        }
        catch (ViolationException violation)
        {
            return new Judgement(Verdict.Illegal, violation.Message, history);
        }
    }
}

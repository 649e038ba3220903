using ShardedKv.Linearizability.Checking;
using ShardedKv.Linearizability.Histories;
using ShardedKv.Linearizability.Models;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>Apart from the checker, which would say only that there is no order: what is lost, and what is there twice.</summary>
internal static class EachAppend
{
    /// <summary>Whether there is an order of all operations. Keys are only appended to, or only written anew, and their last reads come after everything else.</summary>
    /// <remarks>With ten and more appends of a key whose answers were lost, the checker alone tries their orders for minutes. The last read has the order.</remarks>
    public static CheckResult<KvInput, KvOutput> Check(History<KvInput, KvOutput> history)
    {
        var appended = history.Operations.Where(operation => operation.Input is KvInput.Append).Select(operation => operation.Input.Key).ToHashSet();
        var ends = LastOf(history).Where(last => appended.Contains(last.Key)).ToDictionary();

        // What was never answered and never seen may not have been done yet.
        return Checker.Check(new KvModel(ends), history.Operations.Where(operation =>
            operation is not { Input: KvInput.Append append, Output: null } || $";{ends[append.Key]}".Contains($";{append.Suffix}", StringComparison.Ordinal)));
    }

    private static Dictionary<string, string> LastOf(History<KvInput, KvOutput> history) => history.Operations
        .Where(operation => operation is { Input: KvInput.Get, Output: KvOutput.Found })
        .GroupBy(operation => operation.Input.Key)
        .ToDictionary(key => key.Key, key => ((KvOutput.Found)key.MaxBy(operation => operation.Call)!.Output!).Value ?? "");

    public static void IsThereOnce(History<KvInput, KvOutput> history)
    {
        var last = LastOf(history);
        var appends = history.Operations.Where(operation => operation.Input is KvInput.Append).ToLookup(operation => operation.Input.Key);
        foreach (var key in appends)
        {
            var there = last[key.Key].Split(';', StringSplitOptions.RemoveEmptyEntries).Select(text => text + ";").ToArray();
            Assert.Equal(there.Distinct(), there);
            Assert.Empty(key.Where(append => append.Output is not null).Select(append => ((KvInput.Append)append.Input).Suffix).Except(there));
        }
    }
}

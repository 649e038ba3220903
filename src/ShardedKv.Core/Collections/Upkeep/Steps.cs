using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Collections;

/// <summary>Divides work on many values into steps that hold up other writes only briefly.</summary>
internal static class Steps
{
    /// <summary>A step with more bytes has only one value.</summary>
    public const int BytesMax = 1 << 20;

    public static async IAsyncEnumerable<List<T>> InSteps<T>(
        this IAsyncEnumerable<T> items, int countMax, Func<T, int> bytesOf,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (step, bytes) = (new List<T>(), 0);
        await foreach (var item in items.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (step.Count == countMax || (step.Count > 0 && bytes + bytesOf(item) > BytesMax))
            {
                yield return step;
                (step, bytes) = ([], 0);
            }

            step.Add(item);
            bytes += bytesOf(item);
        }

        if (step.Count > 0)
        {
            yield return step;
        }
    }
}

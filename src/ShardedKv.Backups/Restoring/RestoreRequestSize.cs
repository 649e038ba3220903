using System.Numerics;
using ShardedKv.Core.Requests;

namespace ShardedKv.Backups.Restoring;

/// <summary>How large the requests of one restore are. Large ones cost the nodes far less for each row, but would time
/// out on a slow network. So they begin small, and grow while the answers come quickly. Thread-safe.</summary>
/// <param name="mayGrow">False if the cluster may have clients, which would wait behind large requests.</param>
internal sealed class RestoreRequestSize(bool mayGrow)
{
    /// <summary>The size of the first requests.</summary>
    public const int BytesMin = Restore.BytesMax;

    public const int BytesMax = Restore.BulkBytesMax;

    /// <summary>A request that was answered within half of this time lets the next ones be twice as large.</summary>
    public static readonly TimeSpan AnswerTimeGoal = TimeSpan.FromSeconds(2);

    private volatile int _bytes = BytesMin;
    private volatile bool _mayGrow = mayGrow;

    public int Bytes => _mayGrow ? _bytes : BytesMin;

    public void Answered(int sentBytes, TimeSpan time)
    {
        var sent = (int)BitOperations.RoundUpToPowerOf2((uint)sentBytes);
        if (time > AnswerTimeGoal)
        {
            _bytes = Math.Max(BytesMin, Math.Min(_bytes, sent / 2));
        }
        else if (time < AnswerTimeGoal / 2)
        {
            _bytes = Math.Min(BytesMax, Math.Max(_bytes, 2 * sent));
        }
    }

    /// <summary>A proxy has refused a large request.</summary>
    public void StaySmall() => _mayGrow = false;
}

namespace ShardedKv.Persistence.Reminders;

/// <summary>Decides when a member lets another deliver the queue, because a fault may be its own.</summary>
/// <remarks>The fault may as well be on all members. So turns that follow each other closely grow longer.</remarks>
internal sealed class DeliveryTurns(int concurrencyMax)
{
    private const int FailuresInARowMax = 5;

    /// <summary>A busy member keeps its turn so many times longer, because its successor repeats what is unanswered.
    /// </summary>
    private const int BusyFactor = 10;

    private static readonly TimeSpan LengthMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LengthMax = TimeSpan.FromMinutes(1);

    private TimeSpan _length = LengthMin;
    private int _failuresInARow;
    private bool _hasOwnFault;

    public bool IsTroubled => _hasOwnFault || _failuresInARow >= FailuresInARowMax;

    public void NoteAttempt(bool hasFailed) => _failuresInARow = hasFailed ? _failuresInARow + 1 : 0;

    public void NoteOwnFault() => _hasOwnFault = true;

    public bool IsOver(TimeSpan lasted, bool isIdle) => isIdle
        ? IsTroubled && lasted >= _length
        : (_hasOwnFault || _failuresInARow >= FailuresInARowMax + concurrencyMax) && lasted >= BusyFactor * _length;

    public void End(TimeSpan lasted)
    {
        _length = lasted > 2 * BusyFactor * LengthMax ? LengthMin : new[] { 2 * _length, LengthMax }.Min();
        (_failuresInARow, _hasOwnFault) = (0, false);
    }
}

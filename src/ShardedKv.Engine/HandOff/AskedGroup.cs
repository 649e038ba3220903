namespace ShardedKv.Engine.HandOff;

/// <summary>Which replica of another group is asked: the one that answered last, or else the next in turn.</summary>
internal sealed class AskedGroup
{
    /// <summary>Counts the group's replicas round and round.</summary>
    public int Turn { get; private set; }

    /// <summary>The last that was heard of it was no silence and no refusal to lead.</summary>
    public bool Answers { get; private set; } = true;

    public CopyDistance Distance { get; } = new();

    public void Answered() => Answers = true;

    /// <summary>The replica that was asked in that turn does not lead, or is silent. Several questions are out at a time, and what each of them hears of the same replica
    /// counts once: else the turns that are passed over may always be the leader's.</summary>
    public void Pass(int turn)
    {
        if (turn == Turn)
        {
            Turn = (Turn + 1) & int.MaxValue;
            Answers = false;
            Distance.MeasureAgain();
        }
    }
}

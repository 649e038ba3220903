namespace ShardedKv.Persistence.Copying;

/// <summary>Adds up the progress of a copy's concurrent parts.</summary>
internal sealed class CopyTotals(IProgress<JournalCopyReport>? progress)
{
    private readonly Lock _lock = new();

    public JournalCopyReport Report { get; private set; } = new();

    public void Add(Func<JournalCopyReport, JournalCopyReport> change)
    {
        lock (_lock)
        {
            Report = change(Report);
            progress?.Report(Report);
        }
    }
}

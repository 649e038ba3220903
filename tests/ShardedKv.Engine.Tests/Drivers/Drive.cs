using ShardedKv.Engine.Drivers;

namespace ShardedKv.Engine.Tests.Drivers;

/// <summary>A shell in small.</summary>
internal static class Drive
{
    /// <summary>The effects that are there, carried out by nobody.</summary>
    public static List<DriverEffect> Drain(RaftDriver driver)
    {
        var effects = new List<DriverEffect>();
        while (driver.TryNextEffect(out var effect))
        {
            effects.Add(effect);
        }

        return effects;
    }

    /// <summary>Every journal write succeeds at once and every entry is applied at once, until nothing is left.</summary>
    public static List<DriverEffect> AllOf(RaftDriver driver)
    {
        var effects = new List<DriverEffect>();
        while (driver.TryNextEffect(out var effect))
        {
            effects.Add(effect);
            switch (effect)
            {
                case WriteJournal write:
                    driver.JournalWritten(write.Token);
                    break;
                case Apply apply:
                    driver.AppliedUpTo(apply.Entry.Index);
                    break;
            }
        }

        return effects;
    }
}

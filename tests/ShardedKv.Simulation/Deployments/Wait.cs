namespace ShardedKv.Simulation.Deployments;

/// <summary>What the operator waits for before its next action.</summary>
/// <param name="For">Completes the sentence "the operator waits for".</param>
/// <param name="Max">How long that may take once the faults have ended.</param>
internal sealed record Wait(string For, TimeSpan Max, Func<bool> IsOver);

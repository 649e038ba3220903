namespace ShardedKv.Simulation.Tests;

/// <summary>Seeds that found something, each with what it was. A world draws others when its scenario's draws change, so such a seed is a
/// reminder: the story itself is told by a test of the part that was wrong.</summary>
public static class FoundSeeds
{
    public static TheoryData<ulong, string> All { get; } = new()
    {
        { 306, "an operator who makes a lost voter the only one stops its group for good" },
        { 50900, "the router passed a session's refusal on as if the attempts before had done nothing" },
        { 302166, "a bounded read was answered after its process had stood still, by the time of its last tick" },
        { 2246, "a node that is back at once with another directory must be suspected, or a sleeping group waits for its leader for ever" },
        { 1126, "writes that changed nothing and whose clients were told nothing keep the search for an order busy" },
        { 495, "a request for votes may leave when its candidate has other members in its log" },
        { 7008656741377151651, "a leader whose store was replaced after its election sent entries that its log had no more" },
        { 226882531, "an operator who goes by what stores have applied removes a replica that is a member again" },
        { 73002452, "a commit under a newer session came after the note that its transaction was given up had gone" },
        { 74001399, "a scan that hid an expired key was marked with a write that it did not show, which a watch from there would miss" },
        { 74001953, "a snapshot that took longer to fetch than the leader allows was given up and begun anew for ever" },
        { 41042403, "after each rejection, a leader sent eight windows of appends that had one entry each" },
    };
}

using System.Globalization;
using ShardedKv.Simulation.Commands;

namespace ShardedKv.Simulation.Mutations;

/// <summary>Plants each bug of the catalogue and has the campaign look for it.</summary>
internal static class MutationCommand
{
    public const string Name = "--mutations";

    public static readonly string Usage =
        $"""
          --mutations   plant the bugs of Mutations/Catalogue one by one and tell which check finds each; with
            --only A,B  these alone
            --from A    this one and those after it, to go on with a run that was stopped
            --share I/N the Ith of N equal shares of them
            --seed N    the first seed (default 1)
            --seeds K   how many seeds each at most (default {UsualSeeds})
            --seconds S how long each at most (default {UsualSeconds})
        """;

    /// <summary>The rarest bugs show once in several hundred seeds, and each change of the engine gives a seed another story. Only a bug that is not found takes all of them.</summary>
    private const long UsualSeeds = 5000;

    /// <summary>For about so many seeds on two cores.</summary>
    private const long UsualSeconds = 600;

    /// <returns>0 when all were found, else 1.</returns>
    /// <exception cref="FormatException">In words for the user.</exception>
    public static int Run(string[] arguments, TextWriter output)
    {
        var given = Parse(arguments);
        var root = MutationCatalogue.RepositoryRoot();
        var only = given.GetValueOrDefault("--only")?.Split(',');
        var from = given.GetValueOrDefault("--from");
        var catalogue = MutationCatalogue.Read(root);
        if ((only ?? []).Append(from).FirstOrDefault(name => name is not null && catalogue.All(mutation => mutation.Name != name)) is { } unknown)
        {
            throw new FormatException($"{unknown} is not in Mutations/Catalogue; name a file there, without .txt");
        }

        Mutation[] mutations = [.. catalogue.SkipWhile(mutation => from is not null && mutation.Name != from).Where(mutation => only is null || only.Contains(mutation.Name))];
        mutations = ShareOf(mutations, given.GetValueOrDefault("--share", "1/1"));
        var seed = (ulong)Number(given, "--seed", 1);
        var seeds = Number(given, "--seeds", UsualSeeds);
        var time = TimeSpan.FromSeconds(Number(given, "--seconds", UsualSeconds));
        var found = 0;
        using var workshop = new MutantWorkshop(root, mutations);
        output.WriteLine("| planted bug | rule that it breaks | found by | after seeds |");
        output.WriteLine("|---|---|---|---|");
        foreach (var mutation in mutations)
        {
            workshop.Plant(mutation);
            var verdict = mutation.FoundBy is null
                ? Hunt(workshop, mutation, seed, seeds, time)
                : MutantTests.Run(workshop.UnitTests(mutation), mutation);
            found += verdict is MutantVerdict.Found ? 1 : 0;
            output.WriteLine($"| {mutation.Name} | {mutation.Breaks} | {Tell(verdict)} |");
        }

        output.WriteLine($"{found} of {mutations.Length} found");
        return found == mutations.Length ? 0 : 1;
    }

    /// <param name="share">For example, "2/4" takes every fourth item, beginning with the second.</param>
    /// <exception cref="FormatException">The share has another form.</exception>
    public static T[] ShareOf<T>(T[] items, string share) =>
        share.Split('/') is [var first, var second]
        && int.TryParse(first, out var number) && int.TryParse(second, out var count) && number >= 1 && number <= count
            ? [.. items.Where((_, place) => place % count == number - 1)]
            : throw new FormatException($"--share takes a share such as 2/4, not {share}; see --help");

    /// <summary>A seed on which the sound cores fail too says nothing about the bug: the hunt goes on after it.</summary>
    private static MutantVerdict Hunt(MutantWorkshop workshop, Mutation mutation, ulong seed, long seeds, TimeSpan time)
    {
        var passed = 0L;
        while (true)
        {
            var verdict = MutantRun.Run(workshop.ProgramFolder, workshop.OutputFolder, mutation, seed + (ulong)passed, seeds - passed, time);
            switch (verdict)
            {
                case MutantVerdict.Found { Seeds: { } taken } found:
                    var failing = seed + (ulong)(passed + taken - 1);
                    if (SeedRun.Run(failing, null, mutation.Worlds, mutation.ReadOnlyPercent).Violation is null)
                    {
                        return found with { Seeds = passed + taken };
                    }

                    passed += taken;
                    if (passed >= seeds)
                    {
                        return new MutantVerdict.Survived(passed);
                    }

                    break;
                case MutantVerdict.Survived survived:
                    return new MutantVerdict.Survived(passed + survived.Seeds);
                default:
                    return verdict;
            }
        }
    }

    private static string Tell(MutantVerdict verdict) => verdict switch
    {
        MutantVerdict.Found found => $"{found.Property} | {found.Seeds?.ToString(CultureInfo.InvariantCulture) ?? "-"}",
        MutantVerdict.Survived survived => $"not found | {survived.Seeds}",
        _ => throw new InvalidOperationException("the verdicts are closed"),
    };

    private static Dictionary<string, string> Parse(string[] arguments)
    {
        var given = new Dictionary<string, string>(StringComparer.Ordinal);
        for (var place = 0; place < arguments.Length; place += 2)
        {
            if (arguments[place] is not ("--only" or "--from" or "--share" or "--seed" or "--seeds" or "--seconds") || place + 1 == arguments.Length)
            {
                throw new FormatException($"{arguments[place]} is not an option of {Name}, or lacks its value; see --help");
            }

            given[arguments[place]] = arguments[place + 1];
        }

        return given;
    }

    private static long Number(Dictionary<string, string> given, string name, long otherwise) =>
        !given.TryGetValue(name, out var text) ? otherwise
        : long.TryParse(text, CultureInfo.InvariantCulture, out var number) && number > 0 ? number
        : throw new FormatException($"{name} takes a positive number, not {text}; see --help");
}

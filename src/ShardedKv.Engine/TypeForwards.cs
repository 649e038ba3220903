using System.Runtime.CompilerServices;

// Released programs look for these types in this assembly.
#pragma warning disable RS0016 // The PublicAPI files leave out FeatureLevels.Known, which rises with every new level.
[assembly: TypeForwardedTo(typeof(ShardedKv.Core.Groups.FeatureLevels))]

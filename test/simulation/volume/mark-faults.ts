// Faults that undermine what a target remembers about its changes.
import { currentTargets, type Fault } from "./faults.ts";

/** The faults of marks, for volumes without snapshots. */
export const MARK_FAULTS: readonly Fault[] = [
  {
    // A target is stopped, and its replica is restored from an image that is some seconds old.
    name: "rolled-back",
    strike(world, dice) {
      const { time, maps } = world;
      const target = dice.pick(world.targets);
      if (target.disk.isEmpty) return false;
      const restore = target.disk.takeImage();
      time.after(dice.int(1_000, 20_000), () => {
        if (target.isDown || target.failsSync) return;
        target.stop(5_000, false);
        time.after(4_900, () => {
          const isOut = maps.spec.copies.some(
            (copy) => copy.target === target.name && copy.state === "Out",
          );
          const hasOther = currentTargets(world).length > 0;
          if (isOut && hasOther && target.isDown && !target.disk.isEmpty) restore();
        });
      });
      return true;
    },
  },
  {
    name: "downgrade",
    strike({ targets, time }, dice) {
      const target = dice.pick(targets);
      const restartAs = (release: "earlier" | "this"): boolean => {
        if (target.isDown || target.failsSync) return false;
        target.stop(dice.int(100, 5_000), false);
        target.disk.marks.setRelease(release);
        return true;
      };
      time.after(dice.int(5_000, 20_000), () => restartAs("this"));
      return restartAs("earlier");
    },
  },
];

// Pictures of every page at two widths, light and dark, for people to look at.
//   node screenshots.mjs TROUPE FOLDER [PAGE…]
import { shop } from "./objects.mjs";
import { go, sees, World } from "./world.mjs";

const [troupe, folder, ...wanted] = process.argv.slice(2);
const world = new World(troupe, ["--runtime", "hollow", "--hollow-nodes", "3", "--allow-chaos"]);
try {
  await world.start();
  const pages = Object.entries(await shop(world)).filter(([name]) => !wanted.length || wanted.includes(name));
  const page = await world.open("/create");
  for (const [name, [place, text]] of pages.reverse()) {
    await go(page, place);
    await sees(page.locator("main"), text);
    for (const width of [390, 1280])
      for (const colorScheme of ["dark", "light"]) {
        await page.setViewportSize({ width, height: 800 });
        await page.emulateMedia({ colorScheme });
        await page.screenshot({ path: `${folder}/${name}-${width}-${colorScheme}.png` });
      }
  }
} finally {
  await world.stop();
}
